cmake_minimum_required(VERSION 4.4)
project(embedded_service LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(dromedary 0.4 REQUIRED)
find_package(PostgreSQL REQUIRED)
find_package(spdlog REQUIRED)
find_package(GTest REQUIRED)

add_library(orders OBJECT orders.cpp)
target_link_libraries(orders PUBLIC drom::drom PostgreSQL::PostgreSQL)

add_executable(embedded_service main.cpp)
target_link_libraries(embedded_service PRIVATE orders spdlog::spdlog)

enable_testing()
add_executable(orders_test orders_test.cpp)
target_link_libraries(orders_test PRIVATE orders GTest::gtest_main)
add_test(NAME orders COMMAND orders_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
