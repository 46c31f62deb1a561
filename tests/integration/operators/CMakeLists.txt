# The program `nebis` but for `migrate`, as an operator starts it.
nebis_test(v1_redis_test SOURCES v1_redis_test.cpp LINK nebis_test_redis Nebis::starter LABELS integration TIMEOUT 120)
nebis_test(v1_cluster_test SOURCES v1_cluster_redis_test.cpp LINK nebis_test_servers nebis_test_redis Nebis::redis
           LABELS integration TIMEOUT 180)
nebis_test(selftest_test SOURCES selftest_test.cpp LINK nebis_test_redis nebis_test_postgres nebis_test_mariadb
           Nebis::starter
           LABELS integration TIMEOUT 180)
nebis_test(drain_test SOURCES drain_test.cpp LINK nebis_test_sql Nebis::sqlite Nebis::starter LABELS integration TIMEOUT 180)
nebis_test(checkup_test SOURCES checkup_test.cpp LINK nebis_test_sql Nebis::sqlite Nebis::starter LABELS integration TIMEOUT 180)
nebis_test(doctor_test SOURCES doctor_test.cpp LINK Nebis::core Nebis::sqlite LABELS integration TIMEOUT 120)
nebis_test(split_test SOURCES split_test.cpp LINK nebis_test_postgres nebis_test_mariadb Nebis::starter
           LABELS integration kill TIMEOUT 180)
nebis_test(doctor_setups_test SOURCES doctor_setups_test.cpp LINK nebis_test_redis nebis_test_mariadb LABELS integration TIMEOUT 180)
foreach(test IN ITEMS doctor_setups_test split_test checkup_test doctor_test v1_redis_test v1_cluster_test selftest_test drain_test)
    if(TARGET ${test})
        target_compile_definitions(${test} PRIVATE NEBIS_PROGRAM="$<TARGET_FILE:nebis>")
        target_link_libraries(${test} PRIVATE nebis_source_dir)
        target_include_directories(${test} PRIVATE "${Nebis_SOURCE_DIR}/tests/unit/drivers/stores" "${Nebis_SOURCE_DIR}/tests"
                                   "${Nebis_SOURCE_DIR}/tests/integration/migrate")
        add_dependencies(${test} nebis)
    endif()
endforeach()
nebis_test(selftest_lock_test SOURCES selftest_lock_test.cpp "${Nebis_SOURCE_DIR}/apps/nebis/selftest_cases.cpp"
           LINK nebis_test_etcd Nebis::core Nebis::sqlite LABELS integration TIMEOUT 180)
if(TARGET selftest_lock_test)
    target_include_directories(selftest_lock_test PRIVATE "${Nebis_SOURCE_DIR}" "${Nebis_SOURCE_DIR}/tests/unit/drivers/stores")
endif()
