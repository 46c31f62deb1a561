foreach(script IN ITEMS enter leave renew evict fetch put fill v1_clean v1_look v1_leave v1_take)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS lua/${script}.lua)
    file(READ lua/${script}.lua NEBIS_REDIS_${script})
endforeach()
configure_file(scripts.cpp.in scripts.cpp @ONLY)

nebis_driver(lock_redis EXPORT redis REGISTERS redis::add_to
    SOURCES cache_reader.cpp entry.cpp gate.cpp session.cpp settings.cpp v1.cpp v1_compat.cpp
            "${CMAKE_CURRENT_BINARY_DIR}/scripts.cpp"
    NEEDS redis_client)
