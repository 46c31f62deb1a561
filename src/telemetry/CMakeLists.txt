nebis_core_room(observe
    SOURCES json_line.cpp lease_advice.cpp lease_rule.cpp log.cpp messages.cpp metrics.cpp
    LINK prometheus-cpp::core OpenSSL::Crypto)
