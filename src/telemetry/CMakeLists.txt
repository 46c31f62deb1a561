nebis_core_part(telemetry
    SOURCES lease_advice.cpp lease_rule.cpp log.cpp log_format.cpp messages.cpp metrics.cpp
    LINK prometheus-cpp::core OpenSSL::Crypto)
