# A server takes its time on a busy machine, and some tests start one of their own.
nebis_test(postgres_conformance_test SOURCES conformance_postgres.cpp LINK nebis_test_postgres Nebis::conformance
           LABELS integration TOGETHER)
nebis_test(postgres_test
    SOURCES failover_postgres_test.cpp faults_postgres_test.cpp plans_postgres_test.cpp race_postgres_test.cpp
            refusals_postgres_test.cpp
    LINK nebis_test_postgres nebis_test_sql Nebis::core LABELS integration kill)
nebis_test_suites(postgres_test SUITES PostgresPlans LABELS integration)
nebis_test(postgres_atomic_test SOURCES atomic_postgres_test.cpp atomic_inside_postgres_test.cpp LINK nebis_test_postgres
           nebis_faultproxy Nebis::core LABELS integration kill TOGETHER)
nebis_test(postgres_starved_test SOURCES starved_postgres_test.cpp LINK nebis_test_postgres nebis_checker
           LABELS integration long TIMEOUT 300 SERIAL)

nebis_test(postgres_setups_test SOURCES setups_postgres_test.cpp pooler_postgres_test.cpp
           LINK nebis_test_postgres Nebis::core LABELS integration TOGETHER)
target_compile_definitions(postgres_setups_test PRIVATE NEBIS_PROGRAM="$<TARGET_FILE:nebis>")
target_link_libraries(postgres_setups_test PRIVATE nebis_source_dir)
add_dependencies(postgres_setups_test nebis)
# In `make test-all`, postgres_setups_test covers PgBouncer.
nebis_script_test(postgres_pooled_conformance_test COMMAND postgres_conformance_test LABELS integration TIMEOUT 300 LONG
                  ENVIRONMENT NEBIS_TEST_POOLED=1)
