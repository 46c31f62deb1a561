set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema.sql admin.sql)
file(READ schema.sql NEBIS_SQLITE_SCHEMA)
file(READ admin.sql NEBIS_SQLITE_ADMIN)
configure_file(schema_text.cpp.in schema_text.cpp @ONLY)

nebis_driver(store_sqlite EXPORT sqlite REGISTERS sqlite::add_to
    SOURCES atomic.cpp change_watch.cpp connection.cpp errors.cpp file.cpp schema/key_check.cpp schema/migrations.cpp rows.cpp schema/schema.cpp session.cpp stall_history.cpp store.cpp schema/adopt_table.cpp writer_queue.cpp
            "${CMAKE_CURRENT_BINARY_DIR}/schema_text.cpp" checkpointer.cpp
            maintenance.cpp statements.cpp admin.cpp backup.cpp schema/admin_schema.cpp
    LINK SQLite3::SQLite3
    PACKAGES "SQLite3")
