# A server takes its time on a busy machine, and some tests start one of their own.
nebis_test(mysql_conformance_test SOURCES conformance_mysql.cpp LINK nebis_test_mariadb Nebis::conformance
           LABELS integration TOGETHER)
nebis_test(mysql_test
    SOURCES durable_mysql_test.cpp faults_mysql_test.cpp plans_mysql_test.cpp race_mysql_test.cpp refusals_mysql_test.cpp
            replication_mysql_test.cpp
    LINK nebis_test_mariadb nebis_test_sql Nebis::core LABELS integration kill)
nebis_test_suites(mysql_test SUITES MysqlDurable MysqlPlans MysqlReplication LABELS integration)
nebis_compile_alone(durable_mysql_test.cpp)
nebis_test(mysql_atomic_test SOURCES atomic_mysql_test.cpp atomic_inside_mysql_test.cpp LINK nebis_test_mariadb
           nebis_faultproxy Nebis::core LABELS integration kill TOGETHER)
add_library(stalled_disk MODULE stalled_disk.cpp)
target_compile_options(stalled_disk PRIVATE -fno-sanitize=all)  # it runs in the server
target_link_options(stalled_disk PRIVATE -fno-sanitize=all)
target_compile_definitions(mysql_test PRIVATE STALLED_DISK="$<TARGET_FILE:stalled_disk>")
add_dependencies(mysql_test stalled_disk)
nebis_test(mysql_setups_test SOURCES setups_mysql_test.cpp setups_atomic_mysql_test.cpp LINK nebis_test_mariadb Nebis::core
           OpenSSL::Crypto LABELS integration TOGETHER)
nebis_test(mysql_cluster_test SOURCES cluster_mysql_test.cpp LINK nebis_test_mariadb Nebis::core
           LABELS integration TOGETHER)
