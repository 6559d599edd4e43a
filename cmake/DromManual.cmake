# The pages of the manual that `drom doc` reads: defines recipe_pages() and its like of src/app/cli/manual.hpp.
# The build runs this file as a script, so that a changed page needs no new configuration.
if(CMAKE_SCRIPT_MODE_FILE)
  set(text "// Written by cmake/DromManual.cmake.\n#include \"app/cli/manual.hpp\"\n\nnamespace drom::cli {\n")
  foreach(kind recipe guide table word)
    string(APPEND text "std::vector<ManualPage> ${kind}_pages() {\n  return {\n")
    foreach(path ${${kind}_paths})
      file(READ ${path} page)
      string(APPEND text "{\"${path}\", R\"manual(${page})manual\"},\n")
    endforeach()
    string(APPEND text "  };\n}\n")
  endforeach()
  file(WRITE ${OUTPUT} "${text}}  // namespace drom::cli\n")
  return()
endif()

block()
  file(GLOB recipes CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/docs/recipes/*.md)
  list(REMOVE_ITEM recipes docs/recipes/README.md)
  file(GLOB guides CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/docs/guide/*.md
    ${PROJECT_SOURCE_DIR}/docs/patterns/*.md ${PROJECT_SOURCE_DIR}/src/*/*/README.md ${PROJECT_SOURCE_DIR}/src/*/*/*/README.md)
  list(APPEND guides docs/reference/records.md docs/reference/values.md)
  set(tables docs/guide/expressions.md docs/guide/settings.md)
  set(words docs/search-words.txt)
  set(source ${PROJECT_BINARY_DIR}/generated/manual_pages.cpp)
  add_custom_command(OUTPUT ${source} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    COMMAND ${CMAKE_COMMAND} "-Drecipe_paths=${recipes}" "-Dguide_paths=${guides}" "-Dtable_paths=${tables}" -Dword_paths=${words}
      -D OUTPUT=${source} -P ${CMAKE_CURRENT_LIST_FILE}
    DEPENDS ${recipes} ${guides} ${words} ${CMAKE_CURRENT_LIST_FILE} VERBATIM)
  target_sources(drom_cli PRIVATE ${source})
  set_property(SOURCE ${source} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
  set_property(SOURCE ${source} PROPERTY COMPILE_OPTIONS -Wno-overlength-strings)
endblock()
