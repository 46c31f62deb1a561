# These two become part of libnebis_core.a, so that a program which names its libraries by hand needs no further one.
add_subdirectory(toolkit)
add_subdirectory(sql)

if(NEBIS_WITH_REDIS OR NEBIS_PORTABLE)
    add_subdirectory(redis_client)
endif()
if(NEBIS_WITH_DTM OR NEBIS_WITH_ELASTICSEARCH OR NEBIS_WITH_ETCD OR NEBIS_BUILD_GATEWAY)
    add_subdirectory(http_client)
endif()
