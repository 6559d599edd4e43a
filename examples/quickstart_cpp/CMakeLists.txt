# The quickstart as a C++ program: cmake -S . -B build -DCMAKE_PREFIX_PATH=<where Dromedary is installed>
cmake_minimum_required(VERSION 4.4)
project(quickstart_cpp LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)  # clangd finds build/compile_commands.json by itself

find_package(dromedary REQUIRED)
add_executable(quickstart_cpp main.cpp)
target_link_libraries(quickstart_cpp PRIVATE drom::drom)

enable_testing()
add_test(NAME orders COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/orders_test.sh $<TARGET_FILE:quickstart_cpp>)
set_tests_properties(orders PROPERTIES TIMEOUT 120)
