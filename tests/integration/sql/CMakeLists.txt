# What must hold on PostgreSQL and on MariaDB alike, written once. What is peculiar to one lies in ../postgres, ../mysql.
nebis_test(sql_test
    SOURCES altered_sql_test.cpp archive_sql_test.cpp atomic_race_sql_test.cpp cut_sql_test.cpp failover_sql_test.cpp
            faults_sql_test.cpp lost_replies_sql_test.cpp race_sql_test.cpp refusals_sql_test.cpp writes_sql_test.cpp
    LINK nebis_test_sql nebis_test_postgres nebis_test_mariadb nebis_faultproxy nebis_checker
    LABELS integration kill)
nebis_test_suites(sql_test SUITES SqlAltered LABELS integration)
nebis_test(sql_atomic_test SOURCES atomic_sql_test.cpp held_outcomes_sql_test.cpp atomic_inside_sql_test.cpp
           LINK nebis_test_sql nebis_store_mysql nebis_store_postgres nebis_faultproxy
           LABELS integration kill TOGETHER)
nebis_test(sql_sealed_test SOURCES sealed_sql_test.cpp LINK nebis_test_sql Nebis::local
           LABELS integration kill TOGETHER)
nebis_test(sql_admin_test SOURCES admin_sql_test.cpp LINK nebis_test_sql Nebis::mysql Nebis::postgres nebis_faultproxy
           LABELS integration kill TOGETHER)
nebis_test(sql_slow_store_test SOURCES slow_setups_sql_test.cpp slow_store_sql_test.cpp
           LINK nebis_test_sql nebis_test_postgres nebis_test_mariadb nebis_faultproxy
           LABELS integration kill TOGETHER ENVIRONMENT "GTEST_FILTER=-*/postgres")
# Each case waits for a stall, so in one run they would come close to the time limit.
nebis_script_test(sql_slow_store.postgres COMMAND sql_slow_store_test "--gtest_filter=*/postgres"
                  LABELS integration kill)
nebis_test(sql_crash_test SOURCES crash_test_sql_test.cpp LINK nebis_test_sql Nebis::sqlite LABELS integration kill)
# The kills come first, because they fork.
nebis_test(sql_steps_test SOURCES steps_kills_sql_test.cpp steps_sql_test.cpp round_trips_sql_test.cpp
           LINK nebis_test_sql Nebis::http Nebis::postgres Nebis::sqlite PostgreSQL::PostgreSQL
           LABELS integration kill TOGETHER)
