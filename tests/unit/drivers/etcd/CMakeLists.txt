nebis_test(etcd_unit_test SOURCES body_test.cpp hostile_test.cpp LINK nebis_test_etcd Nebis::core LABELS unit LONG)
