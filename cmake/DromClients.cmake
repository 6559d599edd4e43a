# How a user's program links the client libraries. Read by this build and by the installed package.

# drom_link_clients(LIBRARY TRAMPOLINES WANTED CLIENT...): programs that link the target LIBRARY load the clients on
# first use, through the target TRAMPOLINES. WANTED is their file of linker options. A client is a target or a path.
# A copy that the program brings must win, wherever it is named:
# - WANTED asks for each function from the start, so a static copy gives all of them, and not only the program's.
# - A shared copy stays linked although the trampolines define its functions, and they find it at run time.
# - The trampolines come last, and behind them the system's clients, for the program's own calls of other functions.
function(drom_link_clients library trampolines wanted)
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
  # CMake orders libraries by their distance from the program.
  set(outer ${library})
  foreach(distance RANGE 15)
    add_library(drom_last_${distance} INTERFACE IMPORTED)
    target_link_libraries(${outer} INTERFACE drom_last_${distance})
    set(outer drom_last_${distance})
  endforeach()
  target_link_libraries(${outer} INTERFACE ${trampolines})
  # One item, because --as-needed must not reach the program's other libraries.
  target_link_libraries(${trampolines} INTERFACE -Wl,--push-state,--as-needed,${droppable}--pop-state)
  target_link_options(${library} INTERFACE "-Wl,--no-as-needed,@${wanted}")
endfunction()
