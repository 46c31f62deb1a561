nebis_test(composed_engine_test SOURCES engine_composed_test.cpp LINK nebis_test_etcd nebis_test_redis nebis_test_zookeeper
           Nebis::redis Nebis::sqlite LABELS integration kill TIMEOUT 300 LONG)
