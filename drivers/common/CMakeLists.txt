if(NEBIS_WITH_REDIS)
    add_subdirectory(redis_client)
endif()
