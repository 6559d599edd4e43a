# A user's project that builds the library as a part of itself. MAIN is its one source file.
cmake_minimum_required(VERSION 4.4)
project(fetching_consumer LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
enable_testing()

include(FetchContent)
FetchContent_Declare(dromedary GIT_REPOSITORY ${URL} GIT_TAG ${TAG})
FetchContent_MakeAvailable(dromedary)

add_executable(consumer ${MAIN})
target_link_libraries(consumer PRIVATE drom::drom)
