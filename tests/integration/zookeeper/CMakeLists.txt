# This driver rarely changes, so all but its conformance suite is LONG.
# A server takes its time on a busy machine, and some tests start one of their own.
nebis_test(zookeeper_conformance_test SOURCES conformance_zookeeper.cpp LINK nebis_test_zookeeper nebis_test_redis
           Nebis::conformance Nebis::redis LABELS integration TOGETHER)
nebis_test(zookeeper_test
    SOURCES engine_zookeeper_test.cpp ensemble_zookeeper_test.cpp faults_zookeeper_test.cpp lost_replies_zookeeper_test.cpp
            users_zookeeper_test.cpp
    LINK nebis_test_zookeeper nebis_faultproxy Nebis::sqlite LABELS integration kill TIMEOUT 600 LONG)
nebis_test_suites(zookeeper_test SUITES ZookeeperEngine ZookeeperLostReplies LABELS integration kill TIMEOUT 300)
nebis_compile_alone(lost_replies_zookeeper_test.cpp)
# A program of its own, because it replaces getaddrinfo.
nebis_test(zookeeper_names_test SOURCES names_zookeeper_test.cpp LINK nebis_test_zookeeper LABELS integration LONG)
