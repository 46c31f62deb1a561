nebis_driver(lock_zookeeper EXPORT zookeeper REGISTERS zookeeper::add_to
    SOURCES address.cpp errors.cpp handle.cpp orphan_nodes.cpp lock.cpp names.cpp nodes.cpp session.cpp settings.cpp
    PRIVATE_LINK zookeeper_mt)
target_include_directories(nebis_lock_zookeeper SYSTEM PRIVATE "${NEBIS_ZOOKEEPER_INCLUDE}")
