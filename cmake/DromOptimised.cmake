# Simulations and fuzzers execute a few files billions of times, and the library of the test build is not optimised.
# Such a program links optimised copies of those files before the library. A file is worth it only if the run
# saves more than the second or two that it takes to compile.
if(CMAKE_BUILD_TYPE STREQUAL Debug AND NOT DROM_SANITIZE)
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
  target_compile_options(${name} PRIVATE -O1 -g0)
  foreach(program ${arg_FOR})
    target_sources(${program} PRIVATE $<TARGET_OBJECTS:${name}>)
    target_link_options(${program} PRIVATE -Wl,--allow-multiple-definition)  # the first one counts
  endforeach()
endfunction()

# The simulations of the relays spend as much time in their own code, so drom_folder leaves these tests out.
if(DROM_OPTIMISED_COPIES AND DROM_TESTS)
  file(GLOB DROM_OPTIMISED_TESTS CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/outbox/machine/*_sim_test.cpp)
endif()
