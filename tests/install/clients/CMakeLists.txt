# Programs of users that call client libraries themselves; installed_test.py runs them. They take little of
# the library, so GNU ld, which minds the order of its inputs, links them quickly.
add_link_options(-fuse-ld=bfd)
add_library(own_main OBJECT own_main.cpp)
add_library(own_calls OBJECT own_calls.cpp)
target_include_directories(own_calls PRIVATE ../../../src)
target_compile_options(own_calls PRIVATE -fPIC)
target_link_libraries(own_calls PRIVATE drom::drom)

add_executable(names_no_client)
target_link_libraries(names_no_client PRIVATE own_main own_calls drom::drom)

find_library(static_sqlite libsqlite3.a REQUIRED)
add_executable(brings_sqlite)
target_link_libraries(brings_sqlite PRIVATE own_main own_calls PostgreSQL::PostgreSQL drom::drom ${static_sqlite})

# A shared copy under another name, as SQLCipher is one, behind two libraries of the program.
find_library(shared_sqlite libsqlite3.so REQUIRED)
execute_process(COMMAND sed s/libsqlite3\\.so/libcipher3.so/ ${shared_sqlite} OUTPUT_FILE ${CMAKE_CURRENT_BINARY_DIR}/libcipher3.so.0)
add_library(cipher SHARED IMPORTED)
set_target_properties(cipher PROPERTIES IMPORTED_LOCATION ${CMAKE_CURRENT_BINARY_DIR}/libcipher3.so.0)
add_library(storage INTERFACE)
target_link_libraries(storage INTERFACE cipher)
add_library(model INTERFACE)
target_link_libraries(model INTERFACE storage)
add_executable(brings_cipher)
target_link_libraries(brings_cipher PRIVATE own_main own_calls drom::drom model)

add_library(own_library SHARED)
target_link_libraries(own_library PRIVATE own_calls drom::drom)
target_link_options(own_library PRIVATE -Wl,--exclude-libs,ALL)  # a test build has unused code that cannot be linked
add_executable(through_library)
target_link_libraries(through_library PRIVATE own_main own_library)
