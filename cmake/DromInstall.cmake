# Install: the program, the library, its headers, and the package that find_package(dromedary) reads.
# The target drom::drom brings its dependencies along; nothing of the build tree leaks into it.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(DROM_CONFIG_DIR ${CMAKE_INSTALL_LIBDIR}/cmake/dromedary)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME library)
install(TARGETS drom EXPORT dromedary-targets
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/drom ${PROJECT_BINARY_DIR}/include/drom DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
  FILES_MATCHING PATTERN "*.hpp")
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

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME program)  # what the packages contain
install(TARGETS drom_exe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(FILES packaging/completion.bash RENAME drom
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES console/dist/licences.txt RENAME console DESTINATION ${CMAKE_INSTALL_DOCDIR}/licences)
foreach(folder examples docs)
  if(EXISTS ${PROJECT_SOURCE_DIR}/${folder})
    install(DIRECTORY ${PROJECT_SOURCE_DIR}/${folder} DESTINATION ${CMAKE_INSTALL_DOCDIR})
  endif()
endforeach()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/packaging/monitoring DESTINATION ${CMAKE_INSTALL_DOCDIR}/packaging)
# The guides of the plugins keep their paths, so that links between the pages work.
file(GLOB guides CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} *.md bench/README.md src/*/*/README.md)
foreach(guide ${guides})
  cmake_path(GET guide PARENT_PATH folder)
  install(FILES ${guide} DESTINATION ${CMAKE_INSTALL_DOCDIR}/${folder})
endforeach()
