# Boost (Asio, Beast: headers only) is behind wire.hpp and connection.hpp: two sources compile it, users' programs don't.
nebis_driver(transport_http EXPORT http
    SOURCES connection.cpp exchange.cpp handler_pool.cpp headers.cpp message.cpp path.cpp problems.cpp router.cpp server.cpp service.cpp
            wire.cpp chunks.cpp cors.cpp failure_log.cpp)
