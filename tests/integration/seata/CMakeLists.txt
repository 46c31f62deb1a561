nebis_test(seata_test SOURCES seata_test.cpp order_service.cpp protocol_test.cpp
           LINK Nebis::starter nebis_test_http nebis_test_mariadb nebis_test_postgres nebis_faultproxy nebis_source_dir
           LABELS integration TOGETHER PROCESSORS 2 ENVIRONMENT "GTEST_FILTER=-*coordinator_killed*")
nebis_script_test(seata.chaos COMMAND seata_test "--gtest_filter=*coordinator_killed*" LABELS long TIMEOUT 900 PROCESSORS 2)
target_include_directories(seata_test PRIVATE "${Nebis_SOURCE_DIR}/drivers/coordinators")
