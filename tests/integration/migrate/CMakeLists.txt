nebis_test(migrate_test SOURCES sqlite_test.cpp migrate_postgres_test.cpp migrate_mysql_test.cpp
           LINK nebis_test_postgres nebis_test_mariadb Nebis::starter LABELS integration kill)
nebis_compile_alone(migrate_mysql_test.cpp)
nebis_test(migrate_conformance_test SOURCES conformance_migrated.cpp LINK nebis_test_postgres Nebis::conformance
           Nebis::starter LABELS integration TOGETHER)
nebis_test(migrate_mysql_conformance_test SOURCES conformance_migrated_mysql.cpp LINK nebis_test_mariadb Nebis::conformance
           Nebis::starter LABELS integration TOGETHER)
foreach(test IN ITEMS migrate_test migrate_conformance_test migrate_mysql_conformance_test)
    target_compile_definitions(${test} PRIVATE NEBIS_PROGRAM="$<TARGET_FILE:nebis>")
    target_link_libraries(${test} PRIVATE nebis_source_dir)
    target_include_directories(${test} PRIVATE "${Nebis_SOURCE_DIR}/tests/unit/drivers/stores" "${Nebis_SOURCE_DIR}/tests")
    add_dependencies(${test} nebis)
endforeach()
