nebis_test(redis_unit_test SOURCES backoff_test.cpp reply_test.cpp wire_test.cpp LINK nebis_test_redis Nebis::redis LABELS unit)
