# What a user's project looks like: nothing but find_package. main.cpp is that of README.md.
cmake_minimum_required(VERSION 4.4)
project(dromedary_consumer LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(drom 0.1 REQUIRED)
add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE drom::drom)

if(CLIENTS)  # more programs, so that they need no configuration of their own
  add_subdirectory(${CLIENTS} clients)
endif()
