set(NEBIS_SCHEMA_FILES "")
foreach(folder IN ITEMS ../mysql ../postgres h2)
    string(APPEND NEBIS_SCHEMA_FILES "{")
    foreach(name IN ITEMS schema archive admin)
        get_filename_component(file ${folder}/${name}.sql ABSOLUTE)
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
        file(READ "${file}" text)
        string(APPEND NEBIS_SCHEMA_FILES "R\"sql(${text})sql\",")
    endforeach()
    string(APPEND NEBIS_SCHEMA_FILES "},")
endforeach()
configure_file(schema/files.cpp.in files.cpp @ONLY)

# Part of libnebis_core.a, so that a program which links the MySQL driver by hand needs no further library.
nebis_core_part(store_plain_sql
    SOURCES admin.cpp database.cpp detection.cpp dialect.cpp failures.cpp locks.cpp maintenance.cpp parameters.cpp plain_store.cpp
            claims/mysql_claim.cpp claims/quick_claim.cpp rewriter.cpp session.cpp session_settings.cpp settings.cpp table.cpp transaction.cpp write_batch.cpp
            schema/catalogue.cpp schema/checks.cpp schema/migrations.cpp "${CMAKE_CURRENT_BINARY_DIR}/files.cpp")
target_include_directories(nebis_store_plain_sql PRIVATE include "${CMAKE_CURRENT_SOURCE_DIR}")

# The header is not installed: programs supply their connections through the C API.
add_library(nebis_plain_sql INTERFACE)
add_library(Nebis::plain_sql ALIAS nebis_plain_sql)
target_include_directories(nebis_plain_sql INTERFACE include)
target_link_libraries(nebis_plain_sql INTERFACE nebis_core)
