set(sources address.cpp cluster_router.cpp connection.cpp errors.cpp router.cpp reply.cpp script.cpp topology.cpp
            settings.cpp slots.cpp)
if(NEBIS_WITH_REDIS)
    nebis_driver(support_redis_client EXPORT redis_client SOURCES ${sources} socket.cpp socket_transport.cpp
        PRIVATE_LINK OpenSSL::SSL
        PACKAGES "OpenSSL")
else()
    nebis_driver(support_redis_client EXPORT redis_client SOURCES ${sources} no_sockets.cpp PRIVATE_LINK OpenSSL::Crypto)
endif()
