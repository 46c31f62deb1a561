# Boost (Asio, Beast: headers only) is behind wire.hpp and connection.hpp: two sources compile it, users' programs don't.
nebis_driver(transport_http EXPORT http
    SOURCES net/connection.cpp exchange.cpp headers.cpp net/message.cpp path.cpp problems.cpp router.cpp server.cpp dispatcher.cpp
            net/listener.cpp chunks.cpp cors.cpp failure_log.cpp branch.cpp)
nebis_compile_alone(branch.cpp)  # a server without branches does not link them
