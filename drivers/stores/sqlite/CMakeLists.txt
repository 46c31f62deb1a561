set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema.sql)
file(READ schema.sql NEBIS_SQLITE_SCHEMA)
configure_file(schema_text.cpp.in schema_text.cpp @ONLY)

nebis_driver(store_sqlite EXPORT sqlite
    SOURCES atomic.cpp change_watch.cpp connection.cpp errors.cpp file.cpp gathered_log.cpp key_check.cpp migrations.cpp rows.cpp schema.cpp session.cpp stall_book.cpp store.cpp takeover.cpp write_turn.cpp
            "${CMAKE_CURRENT_BINARY_DIR}/schema_text.cpp" checkpointer.cpp
    LINK SQLite::SQLite3
    PACKAGES "SQLite3")
