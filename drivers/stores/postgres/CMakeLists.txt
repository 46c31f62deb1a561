set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema.sql archive.sql)
file(READ schema.sql NEBIS_POSTGRES_SCHEMA)
file(READ archive.sql NEBIS_POSTGRES_ARCHIVE)
configure_file(schema_text.cpp.in schema_text.cpp @ONLY)

nebis_driver(store_postgres EXPORT postgres
    SOURCES atomic.cpp catalogue.cpp codec.cpp connection.cpp errors.cpp finish_in.cpp key_check.cpp migrations.cpp opening.cpp pool.cpp requests.cpp rewrites.cpp schema.cpp session.cpp settings.cpp shard_table.cpp statements.cpp store.cpp takeover.cpp
            connecting.cpp exclusive_lock.cpp table_checks.cpp
            "${CMAKE_CURRENT_BINARY_DIR}/schema_text.cpp"
    PRIVATE_LINK PostgreSQL::PostgreSQL
    PACKAGES "PostgreSQL")
