# How folders of src/ become targets: an object library each, and a test program from its *_test.cpp.

# drom_pch(NAME): the precompiled header cmake/pch_NAME.hpp. In test builds clang generates the code
# of its inline functions once, into the object of this target, which halves the build time.
function(drom_pch name)
  set(anchor ${PROJECT_BINARY_DIR}/pch_${name}.cpp)
  file(CONFIGURE OUTPUT ${anchor} CONTENT "// anchors the precompiled header\n")
  add_library(drom_pch_${name} OBJECT ${anchor})
  target_link_libraries(drom_pch_${name} PUBLIC drom_options)
  target_precompile_headers(drom_pch_${name} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/pch_${name}.hpp)
  set(users drom)
  if(name STREQUAL test AND CMAKE_BUILD_TYPE STREQUAL Release)  # tests of the optimised library are not optimised themselves
    set(users drom_pch_test)
    target_compile_options(drom_pch_test PUBLIC -O0)
  elseif(NOT DROM_TESTS OR NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    return()
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    target_compile_options(drom_pch_${name} PRIVATE -fpch-codegen)
    set_property(SOURCE ${anchor} PROPERTY COMPILE_OPTIONS -Xclang=-building-pch-with-obj)
    # Some unused inline functions call symbols that their libraries do not export.
    target_link_options(${users} INTERFACE -Wl,--gc-sections)
  endif()
endfunction()

add_library(drom STATIC $<TARGET_OBJECTS:drom_pch_std> $<TARGET_OBJECTS:drom_pch_asio>)
target_compile_features(drom INTERFACE cxx_std_23)
target_compile_definitions(drom INTERFACE ${DROM_PUBLIC_DEFINITIONS})
# Our own programs get the warnings and private headers of this repository; those of users do not.
if(PROJECT_IS_TOP_LEVEL OR DROM_TESTS)
  target_link_libraries(drom PUBLIC $<BUILD_INTERFACE:drom_options>)
else()
  target_include_directories(drom INTERFACE ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include)
endif()
target_link_libraries(drom INTERFACE ${DROM_LINK_LIBRARIES})
drom_pch(std)
drom_pch(asio)
if(DROM_TESTS)
  drom_pch(test)
  target_link_libraries(drom_pch_test PUBLIC GTest::gtest)
  target_include_directories(drom_pch_test PUBLIC ${PROJECT_SOURCE_DIR}/tests)
  add_custom_target(quick_tests)  # each unit test program adds itself
  add_custom_target(unit_tests)  # the same, with the fuzzers
  add_dependencies(unit_tests quick_tests)
endif()

# drom_folder(TARGET FOLDER TEST [PCH std] [COLD regex] [WITHOUT regex...]): the sources below FOLDER
# as an object library, and their tests as the ctest unit.TEST. COLD matches the files that run only
# at load time or for an operator.
function(drom_folder target folder test)
  cmake_parse_arguments(arg "" "PCH;COLD" "WITHOUT" ${ARGN})
  if(NOT arg_PCH)
    set(arg_PCH asio)
  endif()
  if(NOT arg_COLD)
    set(arg_COLD "(options|spec|config)\\.cpp$")
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${folder} ${folder}/*.cpp)
  foreach(pattern "(^|/)test/" ${arg_WITHOUT})
    list(FILTER sources EXCLUDE REGEX ${pattern})
  endforeach()
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cpp$")
  list(FILTER sources EXCLUDE REGEX "_test\\.cpp$")
  set(cold ${sources})
  list(FILTER cold INCLUDE REGEX ${arg_COLD})
  foreach(files sources tests cold)
    list(TRANSFORM ${files} PREPEND ${folder}/)
  endforeach()
  list(REMOVE_ITEM tests ${DROM_OPTIMISED_TESTS})

  add_library(${target} OBJECT ${sources})
  target_link_libraries(${target} PUBLIC drom_options)
  target_precompile_headers(${target} REUSE_FROM drom_pch_${arg_PCH})
  drom_sources_are_cold(${cold})
  drom_unity(${target})
  if(tests AND DROM_TESTS)
    drom_gtest(${test}_test NAME unit.${test} LABEL unit SOURCES ${tests})
  endif()
endfunction()

# drom_layer(PATH ...): src/PATH as a part of the library; arguments as for drom_folder.
function(drom_layer path)
  cmake_path(GET path FILENAME name)
  drom_folder(drom_${name} ${PROJECT_SOURCE_DIR}/src/${path} ${name} ${ARGN})
  target_sources(drom PRIVATE $<TARGET_OBJECTS:drom_${name}>)
  set_property(GLOBAL APPEND PROPERTY DROM_LAYERS ${name})
endfunction()

# drom_gtest(TARGET NAME ctest-name LABEL label [SERVERS "a b"] SOURCES ...): a GoogleTest program that
# is one ctest. It leaves its single test cases as XML in test-results/, where tools/run_tests.py counts
# them: one process per program is many times faster than one per case.
function(drom_gtest target)
  cmake_parse_arguments(arg "" "NAME;LABEL;SERVERS" "SOURCES" ${ARGN})
  add_executable(${target} ${arg_SOURCES})
  drom_unity(${target})
  target_link_libraries(${target} PRIVATE drom_pch_test drom_chaos_parts drom GTest::gtest_main)
  target_precompile_headers(${target} REUSE_FROM drom_pch_test)
  target_compile_definitions(${target} PRIVATE DROM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  set(command ${target})
  if(arg_SERVERS)
    set(command ${CMAKE_COMMAND} -E env DROM_SERVERS=${arg_SERVERS}
      ${PROJECT_SOURCE_DIR}/tests/support/with_servers.sh $<TARGET_FILE:${target}>)
  endif()
  add_test(NAME ${arg_NAME} COMMAND ${command})
  if(arg_LABEL STREQUAL unit)
    add_dependencies(quick_tests ${target})
  endif()
  set_tests_properties(${arg_NAME} PROPERTIES LABELS ${arg_LABEL} SKIP_RETURN_CODE 77
    ENVIRONMENT "GTEST_OUTPUT=xml:${PROJECT_BINARY_DIR}/test-results/${arg_NAME}.xml")
endfunction()

# drom_system_tests(FOLDER): each FOLDER/NAME_test.py is the ctest NAME and is given the program.
function(drom_system_tests folder)
  file(GLOB scripts CONFIGURE_DEPENDS ${folder}/*_test.py)
  list(FILTER scripts EXCLUDE REGEX "/quickstart_test\\.py$")  # it takes a whole command
  foreach(script ${scripts})
    string(REGEX REPLACE ".*/(.*)_test\\.py" "\\1" name ${script})
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${script} $<TARGET_FILE:drom_exe>)
    set_tests_properties(${name} PROPERTIES LABELS system SKIP_RETURN_CODE 77
      ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/system)
  endforeach()
endfunction()
