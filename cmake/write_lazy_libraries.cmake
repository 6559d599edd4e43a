# Script: writes OUTPUT from lazy_libraries.cpp.in for the functions that the object files or archives
# CALLERS use of LIBRARIES, a list of part=path. NM and OBJDUMP are the tools. WANTED gets the linker's
# options that ask for all these functions.
cmake_minimum_required(VERSION 4.4)

function(output_of variable)
  execute_process(COMMAND ${ARGN} OUTPUT_VARIABLE ${variable} ERROR_QUIET COMMAND_ERROR_IS_FATAL ANY)
  return(PROPAGATE ${variable})
endfunction()

# Without C++ names: a library that is written in C++ exports instances of templates, which the program has too.
output_of(undefined ${NM} --undefined-only --no-sort --format=just-symbols ${CALLERS} COMMAND sed /^_Z/d)
string(REPLACE "\n" ";" undefined "${undefined}")
list(REMOVE_DUPLICATES undefined)
foreach(name ${undefined})
  set(uses_${name} ON)
endforeach()

foreach(library ${LIBRARIES})
  string(REGEX MATCH "^([^=]+)=(.+)" library ${library})
  list(APPEND paths ${CMAKE_MATCH_2})
  string(APPEND parts_of_${CMAKE_MATCH_2} "\"${CMAKE_MATCH_1}\", ")
endforeach()
list(REMOVE_DUPLICATES paths)

# The Debian packages of all libraries, in one slow call. dpkg knows some files by their path before /usr was merged.
set(patterns)
foreach(path ${paths})
  file(REAL_PATH ${path} real)
  string(REGEX REPLACE "^/usr/" "/" known_as_${path} ${real})
  list(APPEND patterns ${real} ${known_as_${path}})
endforeach()
execute_process(COMMAND dpkg-query --search ${patterns} OUTPUT_VARIABLE owners ERROR_QUIET)
string(REPLACE ": /usr/" ": /" owners "${owners}")
string(REPLACE "\n" ";" owners "${owners}")
foreach(line ${owners})
  if(line MATCHES "^([a-z0-9.+-]+)(:[a-z0-9]+)?: (/.+)")
    set(package_of_${CMAKE_MATCH_3} ${CMAKE_MATCH_1})
  endif()
endforeach()

set(index 0)
foreach(path ${paths})
  output_of(headers ${OBJDUMP} -p ${path})
  if(NOT headers MATCHES "SONAME +([^\n]+)")
    continue()  # a static library
  endif()
  set(file ${CMAKE_MATCH_1})
  output_of(exports ${NM} --dynamic --defined-only --format=posix ${path} COMMAND sed /^_Z/d)
  string(REPLACE "\n" ";" exports "${exports}")
  set(count 0)
  set(functions)
  set(code)
  set(options)
  foreach(export ${exports})
    string(REGEX MATCH "^([^ @]+)(@@([^ ]+))? (.)" export ${export})
    if(NOT uses_${CMAKE_MATCH_1})
      continue()
    elseif(NOT CMAKE_MATCH_4 STREQUAL "T")
      message(WARNING "${file} is loaded at every start: ${CMAKE_MATCH_1} is used, which is no plain function")
      set(count 0)
      break()
    endif()
    string(APPEND functions "    {\"${CMAKE_MATCH_1}\", \"${CMAKE_MATCH_3}\"},\n")
    string(APPEND code "trampoline ${CMAKE_MATCH_1}, ${index}, drom_addresses_${index}+8*${count}\n")
    string(APPEND options "--undefined=${CMAKE_MATCH_1}\n")
    math(EXPR count "${count} + 1")
  endforeach()
  if(count)
    string(APPEND tables "constexpr std::string_view kParts${index}[] = {${parts_of_${path}}};\n"
      "constexpr LazyFunction kFunctions${index}[] = {\n${functions}};\n"
      "extern \"C\" {\n"
      "[[gnu::used]] std::atomic<void*> drom_addresses_${index}[${count}];\n"
      "extern const LazyProbe drom_probes_${index}[];\n"
      "[[gnu::used]] extern const LazyLibrary drom_library_${index} = {\"${file}\", \"${package_of_${known_as_${path}}}\",\n"
      "    kParts${index}, kFunctions${index}, drom_addresses_${index}, drom_probes_${index}};\n}\n\n")
    string(APPEND entries "      &drom_library_${index},\n")
    string(APPEND trampolines "probes ${index}\n${code}")
    string(APPEND wanted ${options})
    math(EXPR index "${index} + 1")
  endif()
endforeach()

file(WRITE ${WANTED} "--undefined=drom_load_or_exit\n${wanted}")
if(index)
  configure_file(${CMAKE_CURRENT_LIST_DIR}/lazy_libraries.cpp.in ${OUTPUT} @ONLY)
else()
  file(WRITE ${OUTPUT} "// No library is loaded on first use.\n")
endif()
