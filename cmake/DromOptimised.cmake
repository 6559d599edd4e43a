# Simulations and fuzzers execute a few files billions of times, and the library of the test build is not optimised.
# Such a program links optimised copies of those files before the library. A file is worth it only if the run
# saves more than the second or two that it takes to compile. Under a sanitizer the copies are instrumented like the rest.
if(CMAKE_BUILD_TYPE STREQUAL Debug AND NOT DROM_FUZZ)
  set(DROM_OPTIMISED_COPIES ON)
endif()

# drom_optimised(NAME SOURCES file... FOR program...): the files, of one layer or plugin, as the object library NAME.
# The precompiled headers do not fit optimised code.
function(drom_optimised name)
  cmake_parse_arguments(arg "" "" "SOURCES;FOR" ${ARGN})
  if(NOT DROM_OPTIMISED_COPIES)
    return()
  endif()
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${arg_SOURCES})
  drom_unity(${name})
  target_link_libraries(${name} PRIVATE drom_options GTest::gtest)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_compile_options(${name} PRIVATE -O1)
  foreach(program ${arg_FOR})
    target_sources(${program} PRIVATE $<TARGET_OBJECTS:${name}>)
    target_link_options(${program} PRIVATE -Wl,--allow-multiple-definition)  # the first one counts
  endforeach()
endfunction()

# A program without optimisation spends half of its time in the templates of the standard library and Asio, so our
# programs link an optimised copy of the code of the precompiled header first.
if(DROM_OPTIMISED_COPIES AND DROM_TESTS AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  add_library(drom_templates OBJECT ${PROJECT_SOURCE_DIR}/cmake/templates.cpp)
  target_link_libraries(drom_templates PRIVATE drom_options)
  target_precompile_headers(drom_templates REUSE_FROM drom_pch_asio)
  set(optimise -O1 -Xclang=-fno-validate-pch)  # the validation would object to the -O1
  target_compile_options(drom_templates PRIVATE ${optimise} -Xclang=-building-pch-with-obj)
  set_property(SOURCE ${PROJECT_SOURCE_DIR}/src/rt/asio_impl.cpp APPEND PROPERTY COMPILE_OPTIONS ${optimise})
  add_dependencies(drom drom_templates)
  set(templates $<BUILD_INTERFACE:$<TARGET_OBJECTS:drom_templates>>)
  target_link_options(drom INTERFACE ${templates})  # options precede a program's own objects
  set_property(TARGET drom APPEND PROPERTY INTERFACE_LINK_DEPENDS ${templates})
endif()

# The simulations of the relays spend as much time in their own code, so drom_folder leaves these tests out.
if(DROM_OPTIMISED_COPIES AND DROM_TESTS)
  file(GLOB DROM_OPTIMISED_TESTS CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/outbox/machine/*_sim_test.cpp)
endif()
