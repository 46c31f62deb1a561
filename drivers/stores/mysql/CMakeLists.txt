set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema.sql archive.sql admin.sql)
file(READ schema.sql NEBIS_MYSQL_SCHEMA)
file(READ archive.sql NEBIS_MYSQL_ARCHIVE)
file(READ admin.sql NEBIS_MYSQL_ADMIN)
configure_file(schema_text.cpp.in schema_text.cpp @ONLY)

nebis_driver(store_mysql EXPORT mysql REGISTERS mysql::add_to
    SOURCES atomic.cpp begins.cpp statement_monitor.cpp schema/introspection.cpp client/codec.cpp commit_locks.cpp client/connection.cpp client/errors.cpp finish_in.cpp finishes.cpp schema/key_check.cpp schema/migrations.cpp
            client/connect_options.cpp client/pool.cpp client/replication.cpp requests.cpp schema/row_rewriter.cpp schema/schema.cpp client/script.cpp settings.cpp schema/shard_table.cpp store.cpp schema/adopt_table.cpp transaction.cpp
            session.cpp "${CMAKE_CURRENT_BINARY_DIR}/schema_text.cpp" incomplete_rollback.cpp client/primary.cpp client/rights.cpp client/tls.cpp
            archive.cpp maintenance.cpp admin.cpp schema/admin_schema.cpp tidb.cpp
    PRIVATE_LINK mariadb OpenSSL::Crypto ${CMAKE_DL_LIBS})
target_include_directories(nebis_store_mysql SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
target_include_directories(nebis_store_mysql PRIVATE ../plain_sql/include)
