# Third-party libraries, from Debian or conda-forge; nothing is vendored.

# drom_users_need([client_]package|[client_]library DEBIAN-PACKAGES NAME ...): a line of dromedary-config.cmake.
function(drom_users_need kind debian)
  list(JOIN debian " " debian)
  list(JOIN ARGN " " arguments)
  set_property(GLOBAL APPEND_STRING PROPERTY DROM_USERS_NEED "_drom_${kind}(\"${debian}\" ${arguments})\n")
endfunction()
macro(drom_package name debian)
  find_package(${name} REQUIRED)
  drom_users_need(package ${debian} ${name})
endmacro()
# Clients are the C libraries that can be loaded on first use. Our own programs link them through drom_options.
# drom_client_package(NAME DEBIAN-PACKAGE TARGET...)
macro(drom_client_package name debian)
  find_package(${name} REQUIRED)
  drom_users_need(client_package ${debian} ${name} ${ARGN})
  target_link_libraries(drom_options INTERFACE ${ARGN})
  set_property(GLOBAL APPEND PROPERTY DROM_CLIENTS ${ARGN})
endmacro()
function(drom_client_library name debian path)
  drom_users_need(client_library "${debian}" ${name})
  target_link_libraries(drom_options INTERFACE ${name})
  set_property(GLOBAL APPEND PROPERTY DROM_CLIENTS ${path})
endfunction()
# drom_lazy(PART PATH...): a program loads these libraries when PART is first used (DromProgram.cmake).
function(drom_lazy part)
  string(REPLACE _ - part ${part})
  list(TRANSFORM ARGN PREPEND ${part}=)
  set_property(GLOBAL APPEND PROPERTY DROM_LAZY_LIBRARIES ${ARGN})
endfunction()

add_library(drom_options INTERFACE)
drom_package(Threads libc6-dev)
find_package(Boost 1.81 CONFIG REQUIRED)
set(boost_parts json)
if(Boost_VERSION VERSION_LESS 1.89)  # later ones have only the headers of Boost.System
  list(PREPEND boost_parts system)
endif()
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS ${boost_parts})
set(boost ${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev)
drom_users_need(package "libboost-system${boost} libboost-json${boost}"
  Boost ${Boost_VERSION} EXACT CONFIG COMPONENTS ${boost_parts})
list(TRANSFORM boost_parts PREPEND Boost::)
drom_client_package(OpenSSL libssl-dev OpenSSL::SSL OpenSSL::Crypto)
drom_lazy(openssl ${OPENSSL_CRYPTO_LIBRARY} ${OPENSSL_SSL_LIBRARY})
drom_client_package(SQLite3 libsqlite3-dev SQLite3::SQLite3)
drom_lazy(sqlite ${SQLite3_LIBRARIES})
drom_package(ZLIB zlib1g-dev)
drom_package(yaml-cpp libyaml-cpp-dev)
find_path(PCRE2_INCLUDE pcre2.h REQUIRED)
find_library(PCRE2_LIBRARY pcre2-8 REQUIRED)
drom_users_need(library libpcre2-dev pcre2-8)
find_library(UNISTRING_LIBRARY unistring REQUIRED)  # LGPL, so always the shared one
drom_users_need(library libunistring-dev unistring)
set(DROM_LINK_LIBRARIES
  Threads::Threads Boost::headers ${boost_parts} ZLIB::ZLIB yaml-cpp pcre2-8 unistring)
# Where GNU libiconv is installed, as with conda-forge's libxml2, its iconv.h hides that of the C library.
find_library(DROM_ICONV_LIBRARY iconv)
if(DROM_ICONV_LIBRARY)
  list(APPEND DROM_LINK_LIBRARIES iconv)
  drom_users_need(library none iconv)
endif()
if(DROM_POSTGRES)
  drom_client_package(PostgreSQL libpq-dev PostgreSQL::PostgreSQL)
  drom_lazy(postgres ${PostgreSQL_LIBRARIES})
endif()
# A part of the product that is switched off where its library is not installed.
# Further arguments are folders below include/ that can have the header, and LINKED for a library that is
# no client: every program links it.
function(drom_optional option header library debian without)
  cmake_parse_arguments(arg LINKED "" "" ${ARGN})
  if(NOT ${option})
    return()
  endif()
  find_path(${option}_INCLUDE ${header} PATH_SUFFIXES ${arg_UNPARSED_ARGUMENTS})
  find_library(${option}_LIBRARY ${library})
  if(NOT ${option}_INCLUDE OR NOT ${option}_LIBRARY)
    message(STATUS "lib${library} is not here: ${without}")
    set(${option} OFF PARENT_SCOPE)
  elseif(arg_LINKED)
    set(DROM_LINK_LIBRARIES ${DROM_LINK_LIBRARIES} ${library} PARENT_SCOPE)
    drom_users_need(library "${debian}" ${library})
  else()
    drom_client_library(${library} "${debian}" ${${option}_LIBRARY})
  endif()
endfunction()
drom_optional(DROM_MYSQL mariadb/mysql.h mariadb libmariadb-dev "no MariaDB and MySQL data sources")
if(DROM_MYSQL)
  drom_lazy(mysql ${DROM_MYSQL_LIBRARY})
endif()
drom_optional(DROM_SQLSERVER sqlucode.h odbc unixodbc-dev "no SQL Server data sources")
if(DROM_SQLSERVER)
  drom_lazy(sqlserver ${DROM_SQLSERVER_LIBRARY})
endif()
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/include/generated/sqlserver.hpp CONTENT "#pragma once\n#cmakedefine DROM_SQLSERVER\n")
drom_optional(DROM_BROTLI brotli/decode.h brotlidec libbrotli-dev "HTTP bodies in the coding br are refused" LINKED)
drom_optional(DROM_AMQP proton/connection_driver.h qpid-proton libqpid-proton11-dev
  "the connectors for AMQP 1.0 are left out")
set(DROM_XML ON)  # for `USES xml` of a plugin
find_path(DROM_XML_INCLUDE libxml/parser.h PATH_SUFFIXES libxml2 REQUIRED)
find_library(DROM_XML_LIBRARY xml2 REQUIRED)
drom_client_library(xml2 libxml2-dev ${DROM_XML_LIBRARY})
# Later releases have another API, and resolve the editions that src/codec/protobuf/editions.cpp reads as unknown fields.
find_path(DROM_PROTOBUF_INCLUDE google/protobuf/compiler/importer.h)
if(DROM_PROTOBUF AND DROM_PROTOBUF_INCLUDE)
  file(STRINGS ${DROM_PROTOBUF_INCLUDE}/google/protobuf/stubs/common.h version REGEX "^#define GOOGLE_PROTOBUF_VERSION ")
  string(REGEX MATCH "[0-9]+" version "${version}")
  if(NOT version LESS 3022000)
    message(STATUS "libprotobuf 3.21 is not here: the plugins for Protocol Buffers are left out")
    set(DROM_PROTOBUF OFF)
  endif()
endif()
drom_optional(DROM_PROTOBUF google/protobuf/compiler/importer.h protobuf libprotobuf-dev
  "the plugins for Protocol Buffers are left out" LINKED)
# Users of the library must compile with these too: the library carries Asio's own code.
# Asio would recycle two coroutine frames and take the others from aligned_alloc; operator new is faster.
set(DROM_PUBLIC_DEFINITIONS BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING BOOST_ASIO_SEPARATE_COMPILATION)

# Only this repository needs the rest.
find_package(CLI11 REQUIRED)
if(DROM_TESTS)
  enable_testing()
  find_package(GTest REQUIRED)
  find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
endif()
if(DROM_BENCH)
  find_package(benchmark REQUIRED)
endif()

target_include_directories(drom_options INTERFACE
  ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src ${PROJECT_BINARY_DIR}/include)
target_compile_options(drom_options INTERFACE -Wall -Wextra -Wpedantic -Wnon-virtual-dtor -Wshadow)
target_compile_definitions(drom_options INTERFACE
  ${DROM_PUBLIC_DEFINITIONS}
  $<$<BOOL:${DROM_POSTGRES}>:DROM_POSTGRES=1>
  $<$<BOOL:${DROM_MYSQL}>:DROM_MYSQL=1>
  $<$<BOOL:${DROM_BROTLI}>:DROM_BROTLI=1>
  DROM_VERSION="${PROJECT_VERSION}")
target_link_libraries(drom_options INTERFACE ${DROM_LINK_LIBRARIES})
