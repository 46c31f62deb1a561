# Pages made of the tables of settings, metrics and messages: `nebis-settings --update` writes them, the test compares.
nebis_program(nebis-settings
    SOURCES nebis_settings.cpp
    LINK Nebis::core nebis_store_elasticsearch nebis_store_memory nebis_store_mysql nebis_store_postgres nebis_store_sqlite nebis_store_redis nebis_lock_etcd nebis_lock_local nebis_lock_redis nebis_lock_zookeeper nebis_gateway Nebis::coordinators Nebis::plugins Nebis::messaging Nebis::core CLI11::CLI11)
nebis_script_test(golden.settings COMMAND nebis-settings --check ${Nebis_SOURCE_DIR}/docs LABELS golden)
# It builds the test programs of all groups to list their cases. `make lint` finds the same names in the sources.
nebis_script_test(golden.faults_have_their_tests COMMAND "${Nebis_SOURCE_DIR}/tools/chaos" "${CMAKE_BINARY_DIR}" --check
                  NEEDS googletest_tests LABELS golden LONG)
nebis_test(documents_test SOURCES documents_test.cpp LINK Nebis::starter nebis_gateway nebis_source_dir LABELS golden)
nebis_script_test(golden.admin_api COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/admin_api_test.py" LABELS golden)
if(TARGET nebis)
    nebis_script_test(golden.cli COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/cli_test.py" $<TARGET_FILE:nebis> LABELS golden)
endif()
