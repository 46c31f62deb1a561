nebis_core_part(telemetry
    SOURCES duplicate_counter.cpp lease_advice.cpp lease_rule.cpp log.cpp log_format.cpp messages.cpp metrics.cpp
            record_feed.cpp
    LINK prometheus-cpp::core OpenSSL::Crypto)
