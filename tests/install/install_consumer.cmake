# Test install_consumer: installs into a private prefix, then builds and tests projects with
# find_package(dromedary) alone: the quickstart in C++ and the programs that the docs show. The program
# of the guide is what a user gets who names no compiler: that of g++.
add_test(NAME install_consumer COMMAND ${CMAKE_COMMAND}
  -D BUILD_DIR=${PROJECT_BINARY_DIR}
  -D CXX=${CMAKE_CXX_COMPILER}
  -D PYTHON=${Python3_EXECUTABLE}
  -D LINKER_FLAGS=${CMAKE_EXE_LINKER_FLAGS}
  -D SANITIZE=${DROM_SANITIZE}
  -P ${CMAKE_CURRENT_LIST_DIR}/run_consumer.cmake)
set_tests_properties(install_consumer PROPERTIES LABELS repository FIXTURES_SETUP installed)

add_test(NAME docs_cpp COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/docs/cpp_test.py
  ${PROJECT_BINARY_DIR}/install_consumer/guide/shop)
set_tests_properties(docs_cpp PROPERTIES LABELS system FIXTURES_REQUIRED installed)
