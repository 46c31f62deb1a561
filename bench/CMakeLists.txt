# The preset release measures; the others only want to know that it compiles.
add_compile_options(${NEBIS_UNOPTIMIZED})

# How figures are taken, and the work that all cases share.
add_library(nebis_bench_harness STATIC main.cpp harness.cpp machine.cpp workload.cpp in_flight.cpp filled.cpp
            filled_cases.cpp)
target_include_directories(nebis_bench_harness PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" "${Nebis_SOURCE_DIR}/src")
target_link_libraries(nebis_bench_harness PRIVATE nebis_flags SQLite3::SQLite3 CLI11::CLI11 PUBLIC Nebis::core nebis_source_dir)
string(TOUPPER "${CMAKE_BUILD_TYPE}" _nebis_type)
target_compile_definitions(nebis_bench_harness PUBLIC
    NEBIS_COMPILER="${CMAKE_CXX_COMPILER}"
    NEBIS_COMPILER_NAME="${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}"
    NEBIS_BUILD_FLAGS="${CMAKE_BUILD_TYPE} ${CMAKE_CXX_FLAGS_${_nebis_type}}")

# What Nebis costs, measured against floors in the same run: `make bench`, or build/release/bin/nebis-bench --help.
nebis_program(nebis-bench
    SOURCES cases.cpp sqlite_floor.cpp group_commit.cpp sqlite_ours.cpp sqlite_fresh.cpp claims.cpp in_process.cpp
            sqlite_filled.cpp echo_server.cpp http.cpp footprint.cpp compile_time.cpp reporting.cpp large_inputs.cpp
    LINK nebis_bench_harness Nebis::core Nebis::sqlite Nebis::memory nebis_order_launch OpenSSL::Crypto)
add_dependencies(nebis-bench nebis-order-service)

# The same on real servers, which it starts itself: `make bench-engines`.
nebis_program(nebis-bench-engines
    SOURCES engines/cases.cpp engines/claims.cpp engines/engines.cpp engines/filled.cpp engines/fresh.cpp
            engines/interceptor.cpp engines/links.cpp engines/mariadb_by_hand.cpp engines/mariadb_floor.cpp
            engines/postgres_by_hand.cpp engines/postgres_floor.cpp engines/redis_dies.cpp engines/redis_duplicates.cpp
            engines/redis_floor.cpp engines/redis_store.cpp engines/redis_store_floor.cpp engines/rival.cpp
            engines/opensearch_store.cpp engines/repeats.cpp engines/request_cost.cpp engines/steps.cpp
            engines/payment.cpp
            ../tests/support/servers.cpp
    LINK nebis_bench_harness Nebis::core Nebis::mysql Nebis::postgres Nebis::redis Nebis::redis_store PostgreSQL::PostgreSQL
         Nebis::elasticsearch Nebis::sqlite mariadb hiredis OpenSSL::Crypto)
nebis_compile_alone(engines/mariadb_floor.cpp engines/postgres_floor.cpp engines/redis_duplicates.cpp engines/redis_floor.cpp
                    engines/redis_store_floor.cpp engines/opensearch_store.cpp)
target_include_directories(nebis-bench-engines PRIVATE "${Nebis_SOURCE_DIR}/drivers/stores" "${Nebis_SOURCE_DIR}/drivers/common"
                           "${Nebis_SOURCE_DIR}/tests")
target_include_directories(nebis-bench-engines SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
set_property(SOURCE engines/postgres_floor.cpp PROPERTY INCLUDE_DIRECTORIES "${Nebis_SOURCE_DIR}/drivers/stores/postgres")
if(NEBIS_WITH_MONGODB)
    target_sources(nebis-bench-engines PRIVATE engines/mongodb_store.cpp)
    target_link_libraries(nebis-bench-engines PRIVATE Nebis::mongodb)
    target_compile_definitions(nebis-bench-engines PRIVATE NEBIS_WITH_MONGODB)
    target_include_directories(nebis-bench-engines SYSTEM PRIVATE "${NEBIS_MONGOC_INCLUDE}" "${NEBIS_BSON_INCLUDE}")
    set_property(SOURCE engines/mongodb_store.cpp PROPERTY INCLUDE_DIRECTORIES "${Nebis_SOURCE_DIR}/drivers/stores/mongodb")
endif()

# Lists and searches among millions of records: `make bench-records`.
nebis_program(nebis-bench-records SOURCES records/bulk.cpp records/cases.cpp records/dataset.cpp ../tests/support/servers.cpp
    LINK nebis_bench_harness Nebis::core Nebis::postgres Nebis::sqlite PostgreSQL::PostgreSQL)
target_include_directories(nebis-bench-records PRIVATE "${Nebis_SOURCE_DIR}/tests")

# `make bench-adapters` uses the servers and brokers of the tests.
if(NEBIS_BUILD_TESTS)
    add_subdirectory(adapters)
endif()

# No test runs the benchmarks, so `make test-long` checks that they build.
if(NEBIS_BUILD_TESTS)
    set_property(GLOBAL APPEND PROPERTY NEBIS_GROUP_long_TESTS nebis-bench nebis-bench-engines nebis-bench-records bench_adapters)
endif()
