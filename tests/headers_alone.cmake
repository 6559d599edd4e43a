# Test headers_alone: each header compiles as the only include of ours in a file, so that nobody depends on
# the order of includes. Internal headers get the standard library and Asio precompiled, which saves minutes.
file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/include/*.hpp ${PROJECT_SOURCE_DIR}/src/*.hpp ${PROJECT_SOURCE_DIR}/tests/support/*.hpp)
if(NOT DROM_POSTGRES)
  list(FILTER headers EXCLUDE REGEX "postgres")
endif()
set(sources)
foreach(header ${headers})
  string(REPLACE "/" "__" name ${header})
  set(source ${PROJECT_BINARY_DIR}/headers_alone/${name}.cpp)
  # Twice: `#pragma once` or a double definition.
  file(CONFIGURE OUTPUT ${source} CONTENT "#include \"${header}\"\n#include \"${header}\"\n")
  list(APPEND sources ${source})
  if(header MATCHES "^include/")
    set_property(SOURCE ${source} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
  endif()
endforeach()

add_library(headers_alone OBJECT EXCLUDE_FROM_ALL ${sources})
target_link_libraries(headers_alone PRIVATE drom_options GTest::gtest)
target_include_directories(headers_alone PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/tests)
target_compile_options(headers_alone PRIVATE -Wno-unused -g0)
target_precompile_headers(headers_alone PRIVATE <algorithm> <chrono> <filesystem> <functional> <variant>
  <boost/asio.hpp> <gtest/gtest.h>)
add_test(NAME headers_alone COMMAND ${CMAKE_COMMAND} --build ${PROJECT_BINARY_DIR} --target headers_alone)
set_tests_properties(headers_alone PROPERTIES LABELS repository TIMEOUT 900)
