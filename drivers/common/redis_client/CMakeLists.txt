nebis_driver(support_redis_client EXPORT redis_client
    SOURCES address.cpp cluster_line.cpp connection.cpp errors.cpp line.cpp reply.cpp script.cpp servers.cpp
            settings.cpp slots.cpp socket.cpp stream.cpp
    PRIVATE_LINK hiredis OpenSSL::SSL
    PACKAGES "OpenSSL")
