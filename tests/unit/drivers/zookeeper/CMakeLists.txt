nebis_test(zookeeper_unit_test SOURCES hostile_test.cpp options_test.cpp LINK nebis_test_zookeeper Nebis::core LABELS unit LONG)
