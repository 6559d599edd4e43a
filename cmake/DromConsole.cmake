# The web console inside the program. Its bundle console/dist is committed, so this build needs no Node.
file(GLOB console_bundle CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/console/dist/*)
set(console_source ${PROJECT_BINARY_DIR}/console_files.cpp)
add_custom_command(OUTPUT ${console_source}
  COMMAND ${CMAKE_COMMAND} -D FOLDER=${PROJECT_SOURCE_DIR}/console/dist -D OUTPUT=${console_source}
    -P ${CMAKE_CURRENT_LIST_DIR}/write_console_files.cmake
  DEPENDS ${console_bundle} ${CMAKE_CURRENT_LIST_DIR}/write_console_files.cmake VERBATIM)
target_sources(drom_admin PRIVATE ${console_source})
set_property(SOURCE ${console_source} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
