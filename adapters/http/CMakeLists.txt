# Boost.Asio and Beast are header-only. Only this library compiles them, and applications do not.
nebis_driver(transport_http EXPORT http
    SOURCES net/connection.cpp exchange.cpp headers.cpp net/message.cpp path.cpp problems.cpp router.cpp server.cpp dispatcher.cpp
            net/listener.cpp chunks.cpp cors.cpp failure_log.cpp presentation.cpp branch.cpp route.cpp
            keyless_repeats.cpp route_checks.cpp reason_phrase.cpp)
target_include_directories(nebis_transport_http PRIVATE ../common)
nebis_compile_alone(branch.cpp)  # a server without branches does not link them
