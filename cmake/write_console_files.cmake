# cmake -D FOLDER=console/dist -D OUTPUT=file.cpp -P write_console_files.cmake
# Defines console_files() of src/admin/console_files.hpp: each file of FOLDER, gzipped.
set(type.html text/html)
set(type.js text/javascript)
set(type.css text/css)
set(type.txt text/plain)

set(arrays)
set(entries)
file(GLOB names RELATIVE ${FOLDER} ${FOLDER}/*.html ${FOLDER}/*.js ${FOLDER}/*.css ${FOLDER}/*.txt)
foreach(name ${names})
  file(ARCHIVE_CREATE OUTPUT ${OUTPUT}.gz PATHS ${FOLDER}/${name} FORMAT raw COMPRESSION GZip COMPRESSION_LEVEL 9)
  # Bytes 4 to 7 of the header are the time, which would make each build differ.
  file(READ ${OUTPUT}.gz before LIMIT 4 HEX)
  file(READ ${OUTPUT}.gz after OFFSET 8 HEX)
  string(REGEX REPLACE ".." "'\\\\x\\0'," bytes "${before}00000000${after}")
  string(MAKE_C_IDENTIFIER ${name} array)
  string(REGEX REPLACE "^index\\.html$" "" path ${name})
  cmake_path(GET name EXTENSION LAST_ONLY ending)
  string(APPEND arrays "constexpr char ${array}[] = {${bytes}};\n")
  string(APPEND entries "  {\"/${path}\", \"${type${ending}}; charset=utf-8\", {${array}, sizeof ${array}}},\n")
endforeach()
file(REMOVE ${OUTPUT}.gz)

file(WRITE ${OUTPUT} "// Written by cmake/write_console_files.cmake.
#include \"admin/console_files.hpp\"

namespace drom::admin {
namespace {
${arrays}constexpr ConsoleFile kFiles[] = {
${entries}};
}  // namespace

std::span<const ConsoleFile> console_files() { return kFiles; }

}  // namespace drom::admin
")
