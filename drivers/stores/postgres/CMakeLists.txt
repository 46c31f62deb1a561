set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema.sql archive.sql admin.sql)
file(READ schema.sql NEBIS_POSTGRES_SCHEMA)
file(READ archive.sql NEBIS_POSTGRES_ARCHIVE)
file(READ admin.sql NEBIS_POSTGRES_ADMIN)
configure_file(schema_text.cpp.in schema_text.cpp @ONLY)

nebis_driver(store_postgres EXPORT postgres REGISTERS postgres::add_to
    SOURCES atomic.cpp schema/introspection.cpp client/codec.cpp client/connection.cpp client/errors.cpp finish_in.cpp schema/key_check.cpp schema/migrations.cpp client/connect_options.cpp client/pool.cpp requests.cpp schema/row_rewriter.cpp schema/schema.cpp session.cpp settings.cpp schema/shard_table.cpp statements.cpp store.cpp schema/adopt_table.cpp
            client/connecting.cpp schema/exclusive_lock.cpp schema/table_checks.cpp
            "${CMAKE_CURRENT_BINARY_DIR}/schema_text.cpp"
            archive.cpp maintenance.cpp admin.cpp schema/admin_schema.cpp
    PRIVATE_LINK PostgreSQL::PostgreSQL
    PACKAGES "PostgreSQL")
