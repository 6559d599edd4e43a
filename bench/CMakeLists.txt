# bench/NAME_bench.cpp is a program each (with Google Benchmark or a main of its own);
# bench/NAME_bench.py runs whole processes. Every benchmark measures the bare limit in the same run
# and prints the ratio. bench/bare/ speaks to databases through their C libraries alone.

if(DROM_FUZZ)
  return()
endif()

# These two are for `./dev bench peers`.
add_executable(drom_proxy EXCLUDE_FROM_ALL peers/proxy.cpp)
target_link_libraries(drom_proxy PRIVATE drom_chaos_parts)
add_executable(bare_libraries EXCLUDE_FROM_ALL peers/bare_libraries.cpp)
target_include_directories(bare_libraries SYSTEM PRIVATE /usr/include/libxml2)
target_link_libraries(bare_libraries PRIVATE Boost::json avro protobuf xslt xml2 z)

if(NOT DROM_BENCH)
  return()
endif()
add_library(drom_bench_bare OBJECT bare/stores.cpp bare/paced_source.cpp bare/bare_sqlite.cpp)
if(DROM_POSTGRES)
  target_sources(drom_bench_bare PRIVATE bare/bare_postgres.cpp)
endif()
if(DROM_MYSQL)
  target_sources(drom_bench_bare PRIVATE bare/bare_mysql.cpp)
endif()
if(DROM_SQLSERVER)
  target_sources(drom_bench_bare PRIVATE bare/bare_sqlserver.cpp)
endif()
target_link_libraries(drom_bench_bare PUBLIC drom)
target_include_directories(drom_bench_bare PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/tests)
target_precompile_headers(drom_bench_bare REUSE_FROM drom_pch_asio)
file(GLOB sources CONFIGURE_DEPENDS *_bench.cpp)
foreach(source ${sources})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE drom drom_switches drom_bench_bare benchmark::benchmark
    benchmark::benchmark_main)
  target_precompile_headers(${name} REUSE_FROM drom_pch_asio)
endforeach()
# With the allocator of `drom`, since their routes allocate for each message.
foreach(name http_client_bench kafka_forward_bench)
  target_sources(${name} PRIVATE ${PROJECT_SOURCE_DIR}/src/app/cli/main_allocator.cpp)
endforeach()
