# The program `nebis` but for `migrate`, as an operator starts it.
nebis_test(operators_test
    SOURCES checkup_test.cpp doctor_setups_test.cpp drain_test.cpp selftest_test.cpp v1_cluster_redis_test.cpp v1_redis_test.cpp
    LINK nebis_test_sql nebis_test_redis nebis_test_postgres nebis_test_mariadb Nebis::starter Nebis::redis Nebis::sqlite
    LABELS integration)
# A program of its own, because checkup_test.cpp also has a suite named Doctor.
nebis_test(doctor_test SOURCES doctor_test.cpp LINK Nebis::core Nebis::sqlite LABELS integration)
# The only one here that `make sanitize` builds.
nebis_test(split_test SOURCES split_test.cpp LINK nebis_test_postgres nebis_test_mariadb Nebis::starter
           LABELS integration kill)
foreach(test IN ITEMS operators_test doctor_test split_test)
    if(TARGET ${test})
        target_compile_definitions(${test} PRIVATE NEBIS_PROGRAM="$<TARGET_FILE:nebis>")
        target_link_libraries(${test} PRIVATE nebis_source_dir)
        target_include_directories(${test} PRIVATE "${Nebis_SOURCE_DIR}/tests/unit/drivers/stores" "${Nebis_SOURCE_DIR}/tests"
                                   "${Nebis_SOURCE_DIR}/tests/integration/migrate")
        add_dependencies(${test} nebis)
    endif()
endforeach()
nebis_test(selftest_lock_test SOURCES selftest_lock_test.cpp "${Nebis_SOURCE_DIR}/apps/nebis/selftest_cases.cpp"
           LINK nebis_test_etcd Nebis::core Nebis::sqlite LABELS integration TIMEOUT 180 LONG)
if(TARGET selftest_lock_test)
    target_include_directories(selftest_lock_test PRIVATE "${Nebis_SOURCE_DIR}" "${Nebis_SOURCE_DIR}/tests/unit/drivers/stores")
endif()
