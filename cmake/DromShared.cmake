# The shared form: each connector with a client library is a file libdrom-NAME.so, which a package can ship
# separately. The program keeps the core and the C++ runtime, and exports only what these files use, so
# its start needs no further relocations. The static library always has all connectors.

# drom_share_connectors(PROGRAM)
function(drom_share_connectors program)
  get_property(separate GLOBAL PROPERTY DROM_SEPARATE)
  get_property(inside GLOBAL PROPERTY DROM_PLUGINS)
  set(folder ${PROJECT_BINARY_DIR}/generated/shared)
  set(modules)
  set(files)
  set(declarations)
  set(table)
  foreach(name ${separate})
    list(REMOVE_ITEM inside ${name}_connector)
    set(register register_${name}_connector)
    string(APPEND declarations "void ${register}(Registry&);\n")
    string(APPEND table "{\"${name}\", ${register}}, ")
    configure_file(${PROJECT_SOURCE_DIR}/cmake/shared_entry.cpp.in ${folder}/${name}.cpp @ONLY)
    add_library(drom-${name} MODULE ${folder}/${name}.cpp $<TARGET_OBJECTS:drom_connector_${name}>)
    get_property(libraries TARGET drom_connector_${name} PROPERTY DROM_LIBRARIES)
    target_link_libraries(drom-${name} PRIVATE ${libraries} Boost::headers OpenSSL::SSL m c gcc_s)
    target_link_options(drom-${name} PRIVATE -Wl,--as-needed,--gc-sections -nodefaultlibs)
    set_target_properties(drom-${name} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/drom)
    if(DROM_CONNECTORS STREQUAL "shared")
      install(TARGETS drom-${name} LIBRARY DESTINATION lib/drom COMPONENT connector-${name})
    endif()
    list(APPEND modules drom-${name})
    list(APPEND files $<TARGET_FILE:drom-${name}>)
  endforeach()
  if(NOT modules)
    return()
  endif()

  # This register_plugins replaces the library's, so the linker leaves the connectors out.
  file(CONFIGURE OUTPUT ${folder}/separate.cpp CONTENT "#include <map>\n#include <string>
namespace drom {\nclass Registry;\n${declarations}
std::map<std::string, void (*)(Registry&)> separate_connectors() { return {${table}}; }\n}\n")
  add_executable(drom_write_proxies ${PROJECT_SOURCE_DIR}/tools/write_connector_proxies.cpp ${folder}/separate.cpp)
  target_link_libraries(drom_write_proxies PRIVATE drom drom_options)
  target_precompile_headers(drom_write_proxies REUSE_FROM drom_pch_asio)
  add_custom_command(OUTPUT ${folder}/proxies.cpp DEPENDS drom_write_proxies
    COMMAND drom_write_proxies ${folder}/proxies.cpp)
  drom_register(${program} drom inner_plugins Registry ${inside})

  set(script ${PROJECT_SOURCE_DIR}/cmake/write_exports.cmake)
  add_custom_command(OUTPUT ${folder}/exports.ld DEPENDS ${modules} ${script} VERBATIM
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${folder}/exports.ld "-DMODULES=${files}" -DNM=${CMAKE_NM} -P ${script})
  target_sources(${program} PRIVATE ${folder}/proxies.cpp ${folder}/exports.ld)
  target_link_options(${program} PRIVATE -Wl,--export-dynamic,--undefined-version,${folder}/exports.ld)
  set_property(TARGET ${program} PROPERTY LINK_DEPENDS ${folder}/exports.ld)
endfunction()
