# What the brokers' adapters share. It needs no client library, so the starter can accept the keys under `brokers`.
nebis_driver(transport_messaging EXPORT messaging REGISTERS messaging::add_to
    SOURCES consumer.cpp consumer_loop.cpp held_messages.cpp message_request.cpp outage_detector.cpp
            parking_rules.cpp processor.cpp settings.cpp signals.cpp expiry_guard.cpp upkeep.cpp parked/entries.cpp parked/review.cpp)
target_include_directories(nebis_transport_messaging PRIVATE .)
nebis_compile_alone(settings.cpp)  # programs that only read the keys link nothing else
