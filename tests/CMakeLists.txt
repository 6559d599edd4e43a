# Tests that span subjects: the system tests, the fuzz targets, the repository checks and the installed
# package. The tests of one subject lie with it in src/ (CONTRIBUTING.md).

if(DROM_FUZZ)
  add_subdirectory(fuzz)
endif()
if(NOT DROM_FUZZ)
  add_subdirectory(chaos)
endif()
if(NOT DROM_TESTS)
  return()
endif()

set(relays ${PROJECT_SOURCE_DIR}/src/outbox/machine)
drom_optimised(optimised_relays SOURCES ${relays}/log_relay.cpp ${relays}/outbox_relay.cpp ${DROM_OPTIMISED_TESTS}
  FOR outbox_test)

drom_gtest(simple_corpus_test NAME conformance.simple LABEL unit
  SOURCES conformance/simple/simple_corpus_test.cpp)

# What every connector must do, on real servers of its own, because it kills them.
get_property(servers GLOBAL PROPERTY DROM_PLUGIN_SERVERS)
list(JOIN servers " " servers)
drom_gtest(connector_conformance_test NAME conformance.connectors LABEL system SERVERS "${servers}"
  SOURCES conformance/connectors/connector_conformance_test.cpp conformance/connectors/outage_test.cpp
    conformance/connectors/semantics_test.cpp conformance/connectors/stall_test.cpp)
drom_plugin_tests(connector_conformance_test conformance.cpp connectors)
drom_register(connector_conformance_test drom::conformance connectors Connectors ${connectors})
if("kafka" IN_LIST connectors AND "rabbitmq" IN_LIST connectors AND DROM_POSTGRES)
  add_test(NAME conformance.threads COMMAND ${CMAKE_COMMAND} -E env "DROM_SERVERS=kafka rabbitmq postgres"
    ${PROJECT_SOURCE_DIR}/tests/support/with_servers.sh $<TARGET_FILE:connector_conformance_test> --gtest_filter=*_threads)
  set_tests_properties(conformance.threads PROPERTIES LABELS system SKIP_RETURN_CODE 77
    ENVIRONMENT "DROM_CONFORMANCE_THREADS=1;GTEST_OUTPUT=xml:${PROJECT_BINARY_DIR}/test-results/conformance.threads.xml")
endif()

# The second source shows that the builders of all connectors compile, and do so together.
list(TRANSFORM DROM_BUILDER_HEADERS REPLACE ".+" "#include \"\\0\"" OUTPUT_VARIABLE includes)
list(JOIN includes "\n" includes)
file(CONFIGURE OUTPUT all_builders.cpp CONTENT "#include \"drom/drom.hpp\"\n${includes}\n")
drom_gtest(builders_test NAME unit.builders LABEL unit
  SOURCES builders/endpoint_builder_test.cpp ${CMAKE_CURRENT_BINARY_DIR}/all_builders.cpp)
add_dependencies(builders_test drom_builders)

file(GLOB sources CONFIGURE_DEPENDS combination/*.cpp)
drom_gtest(combination_test NAME unit.combination LABEL unit SOURCES ${sources})

drom_gtest(golden_sql_test NAME golden.sql LABEL unit SOURCES golden/sql_test.cpp)
if(DROM_SQLSERVER)  # the test of this name finds it beside the program
  add_executable(sqlserver_statements golden/sqlserver/statements.cpp golden/sqlserver/webhooks.cpp)
  target_link_libraries(sqlserver_statements PRIVATE drom_pch_test drom)
  target_precompile_headers(sqlserver_statements REUSE_FROM drom_pch_test)
endif()
drom_gtest(golden_errors_test NAME golden.errors LABEL system SOURCES golden/errors_test.cpp)
add_dependencies(golden_errors_test drom_exe)
target_compile_definitions(golden_errors_test PRIVATE DROM_PROGRAM="$<TARGET_FILE:drom_exe>")

if(NOT DROM_FUZZ)
  add_subdirectory(fuzz)
endif()

function(drom_python_test name script)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS repository)
endfunction()
drom_python_test(lint tools/lint.py)
drom_python_test(lint_new tools/lint_new.py ${PROJECT_BINARY_DIR})
set_tests_properties(lint_new PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT DROM_JOBS=1)
drom_python_test(lint_selftest tools/lint_test.py)
drom_python_test(run_tests_selftest tools/run_tests_test.py)
drom_python_test(slices_selftest tools/slices_test.py)
drom_python_test(start_order tools/start_order_test.py)
drom_python_test(counts_selftest bench/peers/cost_test.py)
drom_python_test(races_selftest bench/peers/results_test.py)
drom_python_test(with_servers_selftest tests/support/with_servers_test.py)

# Route tests as users write them, by the command that users have. Those of src/.../NAME/test are routes.NAME.
add_test(NAME routes COMMAND drom_exe test ${CMAKE_CURRENT_SOURCE_DIR}/routes)
set_tests_properties(routes PROPERTIES LABELS system)
file(GLOB_RECURSE text_tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/*_test.yaml)
set(subjects)
foreach(file ${text_tests})
  string(REGEX REPLACE ".*/([^/]+)/test/.*" "\\1" subject ${file})
  list(APPEND subjects ${subject})
  list(APPEND text_tests_${subject} ${file})
endforeach()
list(REMOVE_DUPLICATES subjects)
foreach(subject ${subjects})
  add_test(NAME routes.${subject} COMMAND drom_exe test ${text_tests_${subject}})
  set_tests_properties(routes.${subject} PROPERTIES LABELS system)
endforeach()
add_dependencies(quick_tests drom_exe)
add_test(NAME print_jobs COMMAND drom_exe test ${PROJECT_SOURCE_DIR}/examples/print_jobs)
add_test(NAME booking_routes COMMAND drom_exe test ${PROJECT_SOURCE_DIR}/examples/booking)
set_tests_properties(print_jobs booking_routes PROPERTIES LABELS system)

# Programs, command lines, route files and stored data of the releases, where a copy lies beside the repository.
add_test(NAME compatibility COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compatibility/run.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
set_tests_properties(compatibility PROPERTIES LABELS system SKIP_RETURN_CODE 77)
drom_system_tests(${CMAKE_CURRENT_SOURCE_DIR}/compatibility)
drom_system_tests(${CMAKE_CURRENT_SOURCE_DIR}/execution)

include(headers_alone.cmake)
include(install/install_consumer.cmake)

# What the docs show must work.
add_test(NAME docs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/docs/docs_test.py $<TARGET_FILE:drom_exe>)
foreach(name recipes site)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/docs/${name}_test.py $<TARGET_FILE:drom_exe>)
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/system)
endforeach()
set_tests_properties(docs recipes site PROPERTIES LABELS system)
file(GLOB patterns CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/patterns/*.md)
add_custom_command(OUTPUT pattern_examples.cpp DEPENDS docs/pattern_examples.py ${patterns}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/docs/pattern_examples.py pattern_examples.cpp)
drom_gtest(patterns_test NAME unit.patterns LABEL unit SOURCES ${CMAKE_CURRENT_BINARY_DIR}/pattern_examples.cpp)

# The tests that start the program. A plugin adds its own, if it is built.
file(GLOB_RECURSE folders CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/src/*_test.py)
list(FILTER folders EXCLUDE REGEX "^src/(connectors|formats|languages)/")
if(NOT DROM_SQLSERVER)
  list(FILTER folders EXCLUDE REGEX "^src/sql/sqlserver/")
endif()
list(TRANSFORM folders REPLACE "/[^/]+$" "")
list(REMOVE_DUPLICATES folders)
foreach(folder tests/system console/test ${folders})
  drom_system_tests(${PROJECT_SOURCE_DIR}/${folder})
endforeach()

if(TARGET drom-core AND TARGET drom-rabbitmq)
  drom_python_test(shared_connectors tests/install/shared_connectors_test.py $<TARGET_FILE:drom-core> $<TARGET_FILE:drom_exe>)
  set_tests_properties(shared_connectors PROPERTIES ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/system)
endif()

# docs/reference/ is what the option specs say; `./dev docs` writes it anew.
add_test(NAME reference_drift COMMAND ${CMAKE_COMMAND} -D PROGRAM=$<TARGET_FILE:drom_exe>
  -D PAGES=${PROJECT_SOURCE_DIR}/docs/reference -D FRESH=${PROJECT_BINARY_DIR}/reference
  -P ${CMAKE_CURRENT_LIST_DIR}/reference_drift.cmake)
set_tests_properties(reference_drift PROPERTIES LABELS repository)

# The quickstart by both doors: as a user meets it, and through kills.
set(DROM_CRASH_KILLS 50 CACHE STRING "How often the crash tests kill the quickstart")
function(drom_quickstart_tests name)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B
    ${CMAKE_CURRENT_SOURCE_DIR}/system/quickstart_test.py ${ARGN})
  add_test(NAME ${name}.crash COMMAND ${Python3_EXECUTABLE} -B
    ${PROJECT_SOURCE_DIR}/examples/quickstart/crash_test.py --kills ${DROM_CRASH_KILLS} -- ${ARGN})
  set_tests_properties(${name} ${name}.crash PROPERTIES LABELS system)
endfunction()
drom_quickstart_tests(quickstart $<TARGET_FILE:drom_exe> run ${PROJECT_SOURCE_DIR}/examples/quickstart/orders.yaml)
if(TARGET drom_quickstart)
  add_test(NAME quickstart.first COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/system/quickstart_test.py
    $<TARGET_FILE:drom_quickstart> run ${PROJECT_SOURCE_DIR}/examples/quickstart/orders.yaml)
  set_tests_properties(quickstart.first PROPERTIES LABELS system)
endif()
drom_quickstart_tests(quickstart_cpp ${PROJECT_BINARY_DIR}/install_consumer/quickstart_cpp/quickstart_cpp)
set_tests_properties(quickstart_cpp quickstart_cpp.crash PROPERTIES FIXTURES_REQUIRED installed)
