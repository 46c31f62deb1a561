nebis_test(redis_conformance_test SOURCES conformance_redis.cpp LINK nebis_test_redis Nebis::conformance Nebis::redis
           LABELS integration TOGETHER)
nebis_test(redis_test
    SOURCES cluster_redis_test.cpp engine_redis_test.cpp faults_redis_test.cpp flood_redis_test.cpp lost_replies_redis_test.cpp
            sentinel_redis_test.cpp split_redis_test.cpp v1_compat_redis_test.cpp
    LINK nebis_test_redis nebis_test_postgres nebis_faultproxy nebis_checker Nebis::redis Nebis::memory Nebis::sqlite
    LABELS integration kill)
nebis_test_suites(redis_test SUITES FloodRedis LABELS integration)
nebis_compile_alone(cluster_redis_test.cpp)
nebis_test(redis_cache_only_test SOURCES cache_only_redis_test.cpp skip_atomic_redis_test.cpp
           LINK nebis_test_servers nebis_test_redis Nebis::redis Nebis::sqlite
           LABELS integration TOGETHER)
nebis_test(redis_twemproxy_test SOURCES twemproxy_redis_test.cpp LINK nebis_test_servers Nebis::conformance Nebis::redis
           LABELS integration TOGETHER)
