# The projects of `drom init` inside the program: defines project_templates() of src/app/cli/project_templates.hpp.
block()
  set(arrays)
  set(entries)
  foreach(row
      "relay|relay|only the relay, for the database of an application that you have"
      "outbox|quickstart|an HTTP API that stores orders with their events, a relay, and an inbox"
      "webhooks|webhooks|signed webhooks from an outbox, and a receiver that verifies them"
      "customer-webhooks|customer_webhooks|webhooks to endpoints that customers manage on a page"
      "saga|booking|a booking as a durable saga, with compensations, an approval and a deadline"
      "rest-api|rest_api|a REST API on a table, with validation and idempotency keys"
      "table-capture|table_capture|a second table that follows a table in PostgreSQL"
      "partner-files|partner_files|CSV files by SFTP, a paged API, rules in Python, and alerts by mail"
      "cpp|quickstart_cpp|the outbox service as a C++ program, with CMake")
    string(REPLACE "|" ";" row "${row}")
    list(POP_FRONT row name example about)
    set(folder ${PROJECT_SOURCE_DIR}/examples/${example})
    # Not the folders: they are what a run or a build has left there.
    file(GLOB files LIST_DIRECTORIES false RELATIVE ${folder} CONFIGURE_DEPENDS ${folder}/*)
    list(FILTER files INCLUDE REGEX "\\.(yaml|json|properties|md|txt|cpp|hpp|sh|py|clangd)$")
    list(FILTER files EXCLUDE REGEX "_test\\.py$")
    if(name STREQUAL relay)
      set(frameworks ${PROJECT_SOURCE_DIR}/examples/frameworks)
      file(GLOB_RECURSE parts RELATIVE ${frameworks} CONFIGURE_DEPENDS ${frameworks}/*)
      list(FILTER parts INCLUDE REGEX "outbox.*\\.(py|ts|go|java|prisma|sql)$")
      list(FILTER parts EXCLUDE REGEX "/(node_modules|target|\\.[^/]+)/")
      list(TRANSFORM parts PREPEND ../frameworks/)
      list(APPEND files ${parts} ../../src/app/cli/relay_choices.yaml)
    endif()
    string(APPEND arrays "constexpr TemplateFile k_${example}[] = {\n")
    foreach(file ${files})
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${folder}/${file})
      file(READ ${folder}/${file} text)
      string(REGEX REPLACE "^../frameworks/|.*/cli/" "" file ${file})
      string(APPEND arrays "{\"${file}\", R\"template(${text})template\"},\n")
    endforeach()
    string(APPEND arrays "};\n")
    string(APPEND entries "{\"${name}\", \"${about}\", k_${example}},\n")
  endforeach()
  set(source ${PROJECT_BINARY_DIR}/generated/project_templates.cpp)
  file(WRITE ${source}.new "// Written by cmake/DromTemplates.cmake.
#include \"app/cli/project_templates.hpp\"

namespace drom {
namespace {
${arrays}constexpr ProjectTemplate kTemplates[] = {
${entries}};
}  // namespace

std::span<const ProjectTemplate> project_templates() { return kTemplates; }

}  // namespace drom
")
  file(COPY_FILE ${source}.new ${source} ONLY_IF_DIFFERENT)
  target_sources(drom_cli PRIVATE ${source})
  set_property(SOURCE ${source} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
endblock()
