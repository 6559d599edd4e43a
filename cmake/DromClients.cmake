# How a user's program links the client libraries. Read by this build and by the installed package.

# drom_link_clients(LIBRARY TRAMPOLINES CLIENT...): programs that link the target LIBRARY load the clients on first
# use, through the target TRAMPOLINES. A client is a target or a path.
# The trampolines are weak and stand where the shared clients would stand on the linker's command line, so a copy
# that the program brings wins as it would against those. The shared clients follow for the program's own calls of
# other functions, and the linker drops them if there are none.
function(drom_link_clients library trampolines)
  set(droppable)
  foreach(client ${ARGN})
    set(path ${client})
    if(TARGET ${client})
      get_target_property(headers ${client} INTERFACE_INCLUDE_DIRECTORIES)
      if(headers)
        target_include_directories(${library} SYSTEM INTERFACE ${headers})
      endif()
      get_target_property(imported ${client} IMPORTED)
      get_target_property(type ${client} TYPE)
      if(imported AND NOT type STREQUAL INTERFACE_LIBRARY)
        get_target_property(path ${client} LOCATION)
      endif()
    endif()
    get_filename_component(folder "${path}" DIRECTORY)
    list(FIND CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES "${folder}" of_system)
    if(path MATCHES "\\.so[.0-9]*$" AND of_system GREATER -1)
      string(APPEND droppable ${path},)
    else()  # a static one, or one that needs a run path
      target_link_libraries(${library} INTERFACE ${client})
    endif()
  endforeach()
  target_link_libraries(${library} INTERFACE ${trampolines})
  # One item, because --as-needed must not reach the program's other libraries.
  target_link_libraries(${trampolines} INTERFACE -Wl,--push-state,--as-needed,${droppable}--pop-state)
  # The trampolines call this function, and GNU ld does not search an earlier archive again.
  target_link_options(${library} INTERFACE -Wl,--undefined=drom_load_or_exit)
endfunction()
