# Test install_consumer: installs into a private prefix, then builds and tests projects with
# find_package(dromedary) alone: the quickstart in C++ and the programs that the docs show. The program
# of the guide is what a user gets who names no compiler: that of g++.
set(lazy 0)
if(DROM_LAZY AND DROM_POSTGRES AND DROM_SHARED_FORM AND NOT DROM_SANITIZE)
  set(lazy 1)
endif()
add_test(NAME install_consumer COMMAND ${CMAKE_COMMAND}
  -D BUILD_DIR=${PROJECT_BINARY_DIR}
  -D CXX=${CMAKE_CXX_COMPILER}
  -D PYTHON=${Python3_EXECUTABLE}
  -D LINKER_FLAGS=${CMAKE_EXE_LINKER_FLAGS}
  -D SANITIZE=${DROM_SANITIZE}
  -D CLIENTS=$<${lazy}:${CMAKE_CURRENT_LIST_DIR}/clients>
  -P ${CMAKE_CURRENT_LIST_DIR}/run_consumer.cmake)
set_tests_properties(install_consumer PROPERTIES LABELS repository FIXTURES_SETUP installed)

drom_python_test(launchers tests/install/repack_test.py)
set_tests_properties(launchers PROPERTIES ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/system)

add_test(NAME docs_cpp COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/docs/cpp_test.py
  ${PROJECT_BINARY_DIR}/install_consumer/guide/shop)
set_tests_properties(docs_cpp PROPERTIES LABELS system FIXTURES_REQUIRED installed)

# It goes on in the project that install_consumer has built, which saves a second compilation.
add_test(NAME first_commands_cpp COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/system/first_commands_test.py
  $<TARGET_FILE:drom_exe> Built)
set_tests_properties(first_commands_cpp PROPERTIES LABELS system FIXTURES_REQUIRED installed SKIP_RETURN_CODE 77
  ENVIRONMENT DROM_BUILT_PROJECT=${PROJECT_BINARY_DIR}/install_consumer/project)

add_test(NAME installed COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_LIST_DIR}/installed_test.py
  ${PROJECT_BINARY_DIR}/install_consumer $<${lazy}:lazy>)
set_tests_properties(installed PROPERTIES LABELS repository FIXTURES_REQUIRED installed)

add_test(NAME foreign_projects COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_LIST_DIR}/projects_test.py
  ${CMAKE_CXX_COMPILER} ${PROJECT_BINARY_DIR}/install_consumer/prefix)
set_tests_properties(foreign_projects PROPERTIES LABELS repository FIXTURES_REQUIRED installed)

if(DROM_POSTGRES AND NOT DROM_SANITIZE)
  foreach(name cpp_slips embedded_service)
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_LIST_DIR}/${name}_test.py
      ${CMAKE_CXX_COMPILER} ${PROJECT_BINARY_DIR}/install_consumer/prefix)
    set_tests_properties(${name} PROPERTIES LABELS system FIXTURES_REQUIRED installed
      ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/system:${PROJECT_SOURCE_DIR}/tests/docs)
  endforeach()
endif()

if(DROM_LAZY AND NOT DROM_SANITIZE)
  add_library(lazy_digits SHARED ${CMAKE_CURRENT_LIST_DIR}/lazy/library.cpp)
  add_library(lazy_calls STATIC ${CMAKE_CURRENT_LIST_DIR}/lazy/caller.cpp)
  file(CONFIGURE OUTPUT lazy_caller.cpp CONTENT "// main is in lazy_calls\n")
  add_executable(lazy_caller ${CMAKE_CURRENT_BINARY_DIR}/lazy_caller.cpp)
  drom_trampolines(lazy_trampolines lazy_calls digits=$<TARGET_FILE:lazy_digits>)
  target_link_libraries(lazy_caller PRIVATE lazy_calls lazy_trampolines drom)
  add_test(NAME lazy_libraries COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_LIST_DIR}/lazy/lazy_test.py
    $<TARGET_FILE:drom_exe> $<TARGET_FILE:lazy_caller> $<TARGET_FILE:lazy_digits>)
  set_tests_properties(lazy_libraries PROPERTIES LABELS system)
endif()
