add_library(nebis_bench_frame STATIC frame.cpp)
target_include_directories(nebis_bench_frame PRIVATE "${Nebis_SOURCE_DIR}/src")
target_link_libraries(nebis_bench_frame PRIVATE nebis_flags PUBLIC Nebis::starter nebis_test_servers)
add_custom_target(bench_adapters)

# nebis_adapter_bench(<name> SOURCES <cpp>... LINK <library>...): one adapter's rows of `make bench-adapters`.
function(nebis_adapter_bench name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINK")
    nebis_program(nebis-bench-adapter-${name} SOURCES ${arg_SOURCES} LINK nebis_bench_frame ${arg_LINK})
    add_dependencies(bench_adapters nebis-bench-adapter-${name})
endfunction()

if(TARGET Nebis::kafka)
    nebis_adapter_bench(kafka SOURCES kafka.cpp LINK nebis_test_kafka)
endif()
if(TARGET Nebis::rabbitmq)
    nebis_adapter_bench(rabbitmq SOURCES rabbitmq.cpp LINK nebis_test_rabbitmq)
endif()
