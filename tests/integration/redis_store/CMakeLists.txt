nebis_test(redis_store_conformance_test SOURCES conformance_redis_store.cpp
           LINK nebis_test_redis Nebis::conformance Nebis::redis_store LABELS integration TOGETHER)
nebis_test(redis_store_test
    SOURCES admin_redis_test.cpp backlog_redis_test.cpp cut_redis_test.cpp engine_redis_test.cpp failover_redis_test.cpp
            faults_redis_test.cpp lost_replies_redis_test.cpp rows_redis_test.cpp sealed_redis_test.cpp setups_redis_test.cpp
    LINK nebis_test_redis nebis_faultproxy nebis_checker Nebis::redis_store Nebis::core Nebis::local
    LABELS integration kill)
nebis_test_suites(redis_store_test SUITES RedisStoreReplica RedisStoreSetup Sealed LABELS integration)
nebis_compile_alone(engine_redis_test.cpp lost_replies_redis_test.cpp rows_redis_test.cpp)
