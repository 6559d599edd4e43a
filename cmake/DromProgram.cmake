# The executable `drom`. Loading shared libraries is most of its start time, so it contains the C++
# libraries and loads the large C libraries on first use (src/base/lazy_library.hpp).
# Programs of users do only the latter (DromClients.cmake).
include(${CMAKE_CURRENT_LIST_DIR}/DromClients.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/DromStartOrder.cmake)

option(DROM_LAZY "Programs load client libraries on first use (x86-64)" ON)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64 OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8)  # the trampolines are assembly
  set(DROM_LAZY OFF)
endif()

# drom_trampolines(TARGET CALLERS PART=PATH...): a static library that defines the functions that the static
# libraries CALLERS use of these libraries, so the linker drops them as not needed.
function(drom_trampolines target callers)
  list(TRANSFORM callers REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE archives)
  set(source ${PROJECT_BINARY_DIR}/generated/${target}.cpp)
  set(script ${PROJECT_SOURCE_DIR}/cmake/write_lazy_libraries.cmake)
  set(wanted ${PROJECT_BINARY_DIR}/generated/${target}.args)
  add_custom_command(OUTPUT ${source} BYPRODUCTS ${wanted}
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${source} -DWANTED=${wanted} "-DCALLERS=${archives}" "-DLIBRARIES=${ARGN}"
      -DNM=${CMAKE_NM} -DOBJDUMP=${CMAKE_OBJDUMP} -P ${script}
    DEPENDS ${callers} ${script} ${PROJECT_SOURCE_DIR}/cmake/lazy_libraries.cpp.in VERBATIM)
  add_library(${target} STATIC ${source})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src)
  target_compile_options(${target} PRIVATE -fPIC -fno-lto -Wno-overlength-strings)
endfunction()

# drom_clients(): the target drom_trampolines, and the clients for a project that builds this one as a part of itself.
function(drom_clients)
  get_property(libraries GLOBAL PROPERTY DROM_LAZY_LIBRARIES)
  get_property(clients GLOBAL PROPERTY DROM_CLIENTS)
  if(DROM_LAZY)
    drom_trampolines(drom_trampolines drom ${libraries})
  endif()
  if(PROJECT_IS_TOP_LEVEL OR DROM_TESTS)
    return()
  elseif(DROM_LAZY)
    drom_link_clients(drom drom_trampolines ${PROJECT_BINARY_DIR}/generated/drom_trampolines.args ${clients})
  else()
    target_link_libraries(drom INTERFACE ${clients})
  endif()
endfunction()

# The archives of the C++ libraries, from the folders of their shared forms. Empty if one is missing:
# a shared one would bring a second C++ runtime.
function(drom_cpp_archives out)
  set(${out} "" PARENT_SCOPE)
  if(DROM_SANITIZE)  # sanitizers intercept functions of the shared C++ runtime
    return()
  endif()
  set(yaml yaml-cpp)
  if(TARGET yaml-cpp::yaml-cpp)
    set(yaml yaml-cpp::yaml-cpp)
  endif()
  set(shared)
  if(DROM_PROTOBUF)
    set(shared ${DROM_PROTOBUF_LIBRARY})
  endif()
  foreach(library Boost::json Boost::container ${yaml})
    get_target_property(path ${library} LOCATION)
    list(APPEND shared ${path})
  endforeach()
  set(found)
  foreach(path ${shared})
    string(REGEX REPLACE "\\.so[.0-9]*$" .a path ${path})
    if(NOT EXISTS ${path})
      return()
    endif()
    list(APPEND found ${path})
  endforeach()
  set(${out} ${found} -l:libstdc++.a -static-libstdc++ -static-libgcc PARENT_SCOPE)
endfunction()

# drom_program(): its verbs are compiled once for it, their tests and drom-chaos. drom_eager is the
# same program with nothing lazy: packaging reads the dependencies from it. drom-core is the shared form,
# for its test.
function(drom_program)
  set(of_run common reloading run upgrade_hints validate)  # all that drom_quickstart needs
  list(JOIN of_run | names)
  drom_folder(drom_cli ${PROJECT_SOURCE_DIR}/src/app/cli cli COLD . WITHOUT ^main "^(${names})\\.cpp")
  list(TRANSFORM of_run REPLACE ".+" "${PROJECT_SOURCE_DIR}/src/app/cli/\\0.cpp")
  add_library(drom_cli_run OBJECT ${of_run})
  target_link_libraries(drom_cli_run PRIVATE drom_options CLI11::CLI11)
  target_precompile_headers(drom_cli_run REUSE_FROM drom_pch_asio)
  drom_sources_are_cold(${of_run})
  drom_unity(drom_cli_run)
  target_sources(drom_cli INTERFACE $<TARGET_OBJECTS:drom_cli_run>)
  target_link_libraries(drom_cli PUBLIC drom CLI11::CLI11)
  set(commit ${PROJECT_BINARY_DIR}/include/generated/commit.hpp)
  add_custom_target(drom_commit BYPRODUCTS ${commit} COMMENT "Reading the commit" COMMAND ${CMAKE_COMMAND}
    -DOUTPUT=${commit} -DSOURCE=${PROJECT_SOURCE_DIR} -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake)
  add_dependencies(drom_cli drom_commit)
  if(TARGET cli_test)
    target_link_libraries(cli_test PRIVATE drom_cli)
  endif()
  drom_cpp_archives(archives)
  set(programs drom_exe drom_eager)
  set(shared)
  if(DROM_CONNECTORS STREQUAL "shared")
    set(shared drom_exe)
  elseif(DROM_SHARED_FORM)
    set(shared drom-core)
    list(APPEND programs drom-core)
  endif()
  # Without optimisation, the allocator would take a tenth of the time of each test.
  set_source_files_properties(${PROJECT_SOURCE_DIR}/src/app/cli/main_allocator.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -O2)
  foreach(program ${programs})
    add_executable(${program} ${PROJECT_SOURCE_DIR}/src/app/cli/main.cpp)
    if(NOT DROM_SANITIZE)  # a sanitizer must see every free
      target_sources(${program} PRIVATE ${PROJECT_SOURCE_DIR}/src/app/cli/main_allocator.cpp)
    endif()
    set(runtime ${archives})
    if(program STREQUAL "${shared}")
      drom_share_connectors(${program})
      list(REMOVE_ITEM runtime -static-libgcc)  # exceptions pass through the connectors
    endif()
    if(DROM_LAZY AND NOT program STREQUAL drom_eager)
      list(PREPEND runtime drom_trampolines)
    endif()
    target_link_libraries(${program} PRIVATE drom_cli drom ${runtime})
    target_link_options(${program} PRIVATE -Wl,--as-needed,--gc-sections)
    if(CMAKE_EXE_LINKER_FLAGS MATCHES lld)  # static constructors side by side, and cold code apart
      target_link_options(${program} PRIVATE -Wl,-z,keep-text-section-prefix)
    endif()
    target_precompile_headers(${program} REUSE_FROM drom_pch_asio)
  endforeach()
  set_target_properties(drom_exe PROPERTIES OUTPUT_NAME drom)
  drom_order_start(drom_exe ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/drom)
  set_target_properties(drom_eager PROPERTIES EXCLUDE_FROM_ALL ON)
endfunction()
