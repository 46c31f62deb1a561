set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema.sql archive.sql)
file(READ schema.sql NEBIS_MYSQL_SCHEMA)
file(READ archive.sql NEBIS_MYSQL_ARCHIVE)
configure_file(schema_text.cpp.in schema_text.cpp @ONLY)

nebis_driver(store_mysql EXPORT mysql
    SOURCES atomic.cpp begins.cpp body_watch.cpp catalogue.cpp codec.cpp commit_locks.cpp connection.cpp errors.cpp finish_in.cpp finishes.cpp key_check.cpp migrations.cpp
            opening.cpp pool.cpp replication.cpp requests.cpp rewrites.cpp schema.cpp script.cpp settings.cpp shard_table.cpp store.cpp takeover.cpp transaction.cpp
            upkeep.cpp "${CMAKE_CURRENT_BINARY_DIR}/schema_text.cpp" incomplete_rollback.cpp primary.cpp rights.cpp tls.cpp
    PRIVATE_LINK mariadb)
target_include_directories(nebis_store_mysql SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
