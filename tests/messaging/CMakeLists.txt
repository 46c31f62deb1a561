nebis_test(messaging_test SOURCES consumer_test.cpp expiry_test.cpp processor_test.cpp settings_test.cpp
           LINK Nebis::starter Nebis::messaging Nebis::sqlite LABELS unit)

# The cases and the chaos run that every broker's consumer passes. A broker's program defines what broker.hpp declares.
add_library(nebis_messaging_suite OBJECT chaos.cpp fixture.cpp main.cpp recovery_cases.cpp suite.cpp upgrade_cases.cpp)
target_link_libraries(nebis_messaging_suite PRIVATE nebis_flags
                      PUBLIC Nebis::starter Nebis::messaging Nebis::sqlite nebis_test_servers GTest::gmock GTest::gtest
                             nebis_source_dir)
if(NEBIS_BUILD_APPS)
    target_sources(nebis_messaging_suite PRIVATE parked_cases.cpp)
    add_dependencies(nebis_messaging_suite nebis)
endif()

# nebis_broker_test(<broker> SOURCES <cpp>... LINK <library>...): the test <broker>_test, whose cases share one server,
# and the long tests <broker>.chaos and <broker>.crashes.
function(nebis_broker_test broker)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINK")
    nebis_test(${broker}_test SOURCES ${arg_SOURCES} LINK nebis_messaging_suite ${arg_LINK}
               LABELS integration TOGETHER PROCESSORS 2)
    nebis_script_test(${broker}.chaos COMMAND ${broker}_test --chaos 10000 LABELS long TIMEOUT 1200 PROCESSORS 2)
    nebis_script_test(${broker}.crashes COMMAND ${broker}_test --gtest_filter=ConsumerCrashes.* LABELS long TIMEOUT 600)
endfunction()

# The brokers are libraries of their own, because the benchmarks use them too.
if(TARGET Nebis::kafka)
    add_library(nebis_test_kafka STATIC kafka_broker.cpp)
    target_include_directories(nebis_test_kafka PUBLIC "${Nebis_SOURCE_DIR}/adapters/kafka")
    target_link_libraries(nebis_test_kafka PRIVATE nebis_flags PUBLIC Nebis::kafka nebis_test_servers rdkafka)
    nebis_broker_test(kafka SOURCES kafka_test.cpp LINK nebis_test_kafka)
    nebis_script_test(kafka.slow COMMAND kafka_test --gtest_filter=Slow* LABELS long TIMEOUT 900)
    nebis_script_test(kafka.cluster_chaos COMMAND kafka_test --chaos 30000 LABELS long TIMEOUT 1800 PROCESSORS 2)
    set_property(TEST kafka.cluster_chaos APPEND PROPERTY ENVIRONMENT NEBIS_KAFKA_CLUSTER=1)
endif()
if(TARGET Nebis::rabbitmq)
    add_library(nebis_test_rabbitmq STATIC rabbitmq_broker.cpp)
    target_include_directories(nebis_test_rabbitmq PUBLIC "${Nebis_SOURCE_DIR}/adapters/rabbitmq")
    target_link_libraries(nebis_test_rabbitmq PRIVATE nebis_flags PUBLIC Nebis::rabbitmq nebis_test_servers rabbitmq)
    nebis_broker_test(rabbitmq SOURCES rabbitmq_test.cpp LINK nebis_test_rabbitmq)
    nebis_script_test(rabbitmq.slow COMMAND rabbitmq_test --gtest_filter=Slow* LABELS long TIMEOUT 900)
    if(TARGET example_messaging)
        add_dependencies(rabbitmq_test example_messaging)
        target_compile_definitions(rabbitmq_test PRIVATE NEBIS_HAS_EXAMPLE)
    endif()
endif()
if(TARGET Nebis::rocketmq)
    add_library(nebis_test_rocketmq STATIC rocketmq_broker.cpp)
    target_include_directories(nebis_test_rocketmq PUBLIC "${Nebis_SOURCE_DIR}/adapters/rocketmq")
    target_include_directories(nebis_test_rocketmq SYSTEM PUBLIC
                               "${Nebis_BINARY_DIR}/adapters/rocketmq/nebis_transport_rocketmq_proto")
    target_link_libraries(nebis_test_rocketmq PRIVATE nebis_flags
                          PUBLIC Nebis::rocketmq nebis_test_servers protobuf::libprotobuf)
    nebis_broker_test(rocketmq SOURCES rocketmq_test.cpp LINK nebis_test_rocketmq ZLIB::ZLIB)
    # The proxy's calls at start-up have fixed time limits, which it misses on a busy machine.
    set_tests_properties(rocketmq_test PROPERTIES RUN_SERIAL TRUE)
endif()
