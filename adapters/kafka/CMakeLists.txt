nebis_driver(transport_kafka EXPORT kafka SOURCES client.cpp dead_letters.cpp source.cpp NEEDS messaging PRIVATE_LINK rdkafka)
target_include_directories(nebis_transport_kafka SYSTEM PRIVATE "${NEBIS_RDKAFKA_INCLUDE}")
