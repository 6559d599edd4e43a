# Install: the program, the library, its headers, and the package that find_package(dromedary) reads.
# The target drom::drom brings its dependencies along; nothing of the build tree leaks into it.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(DROM_CONFIG_DIR ${CMAKE_INSTALL_LIBDIR}/cmake/dromedary)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME library)  # the package dromedary-dev
install(TARGETS drom EXPORT dromedary-targets
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
if(DROM_LAZY)
  install(TARGETS drom_trampolines EXPORT dromedary-targets ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
  install(FILES cmake/DromClients.cmake ${PROJECT_BINARY_DIR}/generated/drom_trampolines.args DESTINATION ${DROM_CONFIG_DIR})
endif()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/drom ${PROJECT_BINARY_DIR}/include/drom DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
  FILES_MATCHING PATTERN "*.hpp")
install(FILES cmake/DromGcc.cmake DESTINATION ${DROM_CONFIG_DIR})
install(EXPORT dromedary-targets NAMESPACE drom:: DESTINATION ${DROM_CONFIG_DIR})
get_property(DROM_USERS_NEED GLOBAL PROPERTY DROM_USERS_NEED)
configure_package_config_file(${PROJECT_SOURCE_DIR}/cmake/dromedary-config.cmake.in
  ${PROJECT_BINARY_DIR}/dromedary-config.cmake INSTALL_DESTINATION ${DROM_CONFIG_DIR})
# Programs written against an earlier version keep working.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/dromedary-config-version.cmake
  COMPATIBILITY AnyNewerVersion)
foreach(name dromedary drom)
  foreach(file config.cmake config-version.cmake)
    install(FILES ${PROJECT_BINARY_DIR}/dromedary-${file} RENAME ${name}-${file}
      DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/${name})
  endforeach()
endforeach()

# The file for pkg-config, which finds the prefix from its own place. The libraries are ordered as in DromClients.cmake.
block()
  file(RELATIVE_PATH pc_to_prefix ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
  list(TRANSFORM DROM_PUBLIC_DEFINITIONS PREPEND -D OUTPUT_VARIABLE pc_definitions)
  list(JOIN pc_definitions " " pc_definitions)
  set(linked ${DROM_LINK_LIBRARIES})
  list(FILTER linked EXCLUDE REGEX ::)
  list(APPEND linked boost_json boost_container z)
  if(DROM_LAZY)
    list(PREPEND linked drom_trampolines)
    set(pc_libraries "-Wl,--no-as-needed,@\${pcfiledir}/../cmake/dromedary/drom_trampolines.args ")
  else()
    get_property(clients GLOBAL PROPERTY DROM_LAZY_LIBRARIES)
    list(TRANSFORM clients REPLACE ".*/lib([^/]+)\\.(so[.0-9]*|a)$" "\\1")
    list(APPEND linked ${clients})
  endif()
  list(JOIN linked " -l" linked)
  string(APPEND pc_libraries "-Wl,--gc-sections -ldrom -l${linked} -pthread")
  configure_file(cmake/dromedary.pc.in dromedary.pc @ONLY)
endblock()
install(FILES ${PROJECT_BINARY_DIR}/dromedary.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME program)  # the package dromedary, and the archive
install(TARGETS drom_exe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(FILES packaging/completion.bash RENAME drom
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES console/dist/licences.txt RENAME console DESTINATION ${CMAKE_INSTALL_DOCDIR}/licences)
# All keep their paths in the repository, so that the links of the pages work.
foreach(folder examples docs packaging/monitoring packaging/helm)
  cmake_path(GET folder PARENT_PATH parent)
  install(DIRECTORY ${folder} DESTINATION ${CMAKE_INSTALL_DOCDIR}/${parent} OPTIONAL USE_SOURCE_PERMISSIONS
    REGEX "/(__pycache__|build)$" EXCLUDE)
endforeach()
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} *.md compose.yaml bench/README.md src/*/*/README.md)
foreach(file ${files})
  cmake_path(GET file PARENT_PATH folder)
  install(FILES ${file} DESTINATION ${CMAKE_INSTALL_DOCDIR}/${folder})
endforeach()
install(SCRIPT cmake/install_linked.cmake)
install(CODE "cmake_path(APPEND CMAKE_INSTALL_PREFIX \"${CMAKE_INSTALL_DOCDIR}\" OUTPUT_VARIABLE doc)
  cmake_path(ABSOLUTE_PATH doc)
  drom_install_linked(\"${PROJECT_SOURCE_DIR}\" \"\${doc}\")")
