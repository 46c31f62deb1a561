# This driver rarely changes, so all but its conformance suite is LONG.
# A server takes its time on a busy machine, and some tests start one of their own.
nebis_test(etcd_conformance_test SOURCES conformance_etcd.cpp LINK nebis_test_etcd nebis_test_redis Nebis::conformance
           Nebis::redis LABELS integration TOGETHER)
nebis_test(etcd_test SOURCES engine_etcd_test.cpp faults_etcd_test.cpp lost_replies_etcd_test.cpp tls_etcd_test.cpp
           LINK nebis_test_etcd nebis_faultproxy Nebis::sqlite LABELS integration kill TIMEOUT 300 LONG)
# A program of its own, because it replaces getaddrinfo.
nebis_test(etcd_names_test SOURCES names_etcd_test.cpp LINK nebis_test_etcd LABELS integration LONG)
