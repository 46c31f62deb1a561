nebis_driver(support_redis_client EXPORT redis_client
    SOURCES address.cpp cluster_router.cpp connection.cpp errors.cpp router.cpp reply.cpp script.cpp topology.cpp
            settings.cpp slots.cpp socket.cpp stream.cpp
    PRIVATE_LINK hiredis OpenSSL::SSL
    PACKAGES "OpenSSL")
