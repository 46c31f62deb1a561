# Engines as they are run: two instances, Redis in front, PostgreSQL or MariaDB behind, each way through a fault proxy.
nebis_test(engines_test
    SOURCES edges_servers_test.cpp expired_rows_servers_test.cpp faults_servers_test.cpp full_server_servers_test.cpp
            health_servers_test.cpp long_handlers_servers_test.cpp one_key_servers_test.cpp storm_servers_test.cpp
            unwritable_store_servers_test.cpp
    LINK nebis_test_sql nebis_test_redis nebis_test_http nebis_faultproxy Nebis::redis Nebis::redis_store Nebis::http Nebis::sqlite
    LABELS integration)
nebis_test_suites(engines_test SUITES EngineFaults LongHandlersOnServers OneKeyOnServers LABELS integration kill)
# These judge how long callers wait, which a sanitizer's build can't promise, nor a machine that does much else.
nebis_test(engines_failing_parts_test SOURCES failing_parts_servers_test.cpp
           LINK nebis_test_sql nebis_test_redis nebis_faultproxy Nebis::redis LABELS integration SERIAL)
nebis_test(engines_expired_rows_long_test SOURCES expired_rows_long_test.cpp LINK nebis_test_sql nebis_test_redis nebis_faultproxy
           Nebis::redis LABELS long TIMEOUT 1800)
nebis_test(engines_stand_still_long_test SOURCES stand_still_long_test.cpp LINK nebis_test_sql nebis_test_redis nebis_checker
           Nebis::redis LABELS long TIMEOUT 600)
# Leases of seconds, and servers that have to answer in time.
nebis_test(engines_clocks_test SOURCES clocks_servers_test.cpp
           LINK nebis_test_sql nebis_test_redis nebis_faultproxy nebis_checker Nebis::redis Nebis::redis_store
           LABELS integration kill SERIAL)
