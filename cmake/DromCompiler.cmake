# ccache only on request (CMAKE_CXX_COMPILER_LAUNCHER=ccache): an empty cache makes a build a quarter longer.
# With precompiled headers it must trust that their macros do not change, and they must hold no time stamps.
if(CMAKE_CXX_COMPILER_LAUNCHER MATCHES "ccache$")
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

# ./dev names the folder of a GCC that it has installed, because clang would take Debian's C++ library.
set(DROM_GCC_FOLDER "$ENV{DROM_GCC_FOLDER}" CACHE PATH "For clang: the folder with libgcc.a of GCC 16")
if(DROM_GCC_FOLDER AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${DROM_GCC_FOLDER}")
  list(APPEND CMAKE_BUILD_RPATH ${DROM_GCC_FOLDER})
endif()
include(${CMAKE_CURRENT_LIST_DIR}/DromGcc.cmake)
if(DROM_GCC_MISSING)
  message(FATAL_ERROR "Dromedary needs ${DROM_GCC_MISSING}")
endif()

# No machine path in a binary: __FILE__ and debug lines are relative to the repository.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)

# A profile names a static function by its file, and the unity files of two builds lie in different folders.
if(CMAKE_CXX_FLAGS MATCHES "-fprofile-(generate|use)" AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  add_compile_options(-mllvm=-static-func-full-module-prefix=false)
endif()

# The same results as on x86-64. On ARM a char is unsigned, and the compiler would fuse a * b + c into one rounding.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()

if(DROM_SANITIZE)
  add_compile_options(-fsanitize=${DROM_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${DROM_SANITIZE})
  if(DROM_SANITIZE MATCHES thread)
    add_library(drom_c11_threads OBJECT ${PROJECT_SOURCE_DIR}/tests/support/tsan_c11_threads.cpp)
    link_libraries($<BUILD_INTERFACE:drom_c11_threads>)
  endif()
endif()
if(DROM_FUZZ)
  # Coverage feedback in all code; the fuzz targets alone link libFuzzer's main.
  add_compile_options(-fsanitize=fuzzer-no-link)
  add_link_options(-fsanitize=fuzzer-no-link)
endif()

# Libraries that nothing of ours calls are not loaded; relocations in the short form, which glibc reads from 2.36 on.
if(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  include(CheckCXXSymbolExists)
  check_cxx_symbol_exists(DT_RELR elf.h DROM_HAS_RELR)
endif()
add_link_options("$<$<CONFIG:Release>:-Wl,--as-needed$<$<BOOL:${DROM_HAS_RELR}>:,-z,pack-relative-relocs>>")
# The linker drops and orders single functions (DromProgram.cmake).
add_compile_options("$<$<CONFIG:Release>:-ffunction-sections>")

# drom_sources_are_hot(FILE...): code that runs for every message and step. By default clang leaves the copies
# and destructors of Value out of line.
function(drom_sources_are_hot)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS "$<$<CONFIG:Release>:-mllvm=-inline-threshold=1500>")
  endif()
endfunction()

# drom_sources_are_cold(FILE...): code that runs once. Inlining would only make
# the program larger. (Not -Os: that does not go with the shared precompiled headers.)
set(DROM_COLD "$<$<CONFIG:Release>:-mllvm=-inline-threshold=20>")
function(drom_sources_are_cold)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND ARGN)
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS ${DROM_COLD})
  endif()
endfunction()

# The test build links the shared form from the same objects as the static one.
if(DROM_CONNECTORS STREQUAL "shared" OR (DROM_TESTS AND NOT DROM_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Debug))
  set(DROM_SHARED_FORM ON)
endif()
# The library can go into a shared one. CMake would compile programs with -fPIE, but they share the precompiled headers.
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
add_compile_options(-fPIC -fno-semantic-interposition)
