# The typed endpoint builders <drom/endpoints/NAME.hpp>, written from the option specs of the connectors.
add_executable(drom_write_builders ${PROJECT_SOURCE_DIR}/tools/write_endpoint_builders.cpp)
target_link_libraries(drom_write_builders PRIVATE drom drom_options)
target_precompile_headers(drom_write_builders REUSE_FROM drom_pch_asio)

set(folder ${PROJECT_BINARY_DIR}/include/drom/endpoints)
get_property(DROM_BUILDER_HEADERS GLOBAL PROPERTY DROM_PLUGINS)
list(FILTER DROM_BUILDER_HEADERS INCLUDE REGEX "_connector$")
list(TRANSFORM DROM_BUILDER_HEADERS REPLACE "(.+)_connector" "${folder}/\\1.hpp")
add_custom_command(OUTPUT ${DROM_BUILDER_HEADERS}
  COMMAND drom_write_builders ${folder} DEPENDS drom_write_builders COMMENT "Writing the endpoint builders")
add_custom_target(drom_builders ALL DEPENDS ${DROM_BUILDER_HEADERS})

# drom::drom for a project that builds this one as a part of itself: the library, after these headers.
add_library(drom_with_builders INTERFACE)
target_link_libraries(drom_with_builders INTERFACE drom)
add_dependencies(drom_with_builders drom_builders)
add_library(drom::drom ALIAS drom_with_builders)
