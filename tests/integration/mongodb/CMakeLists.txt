nebis_test(mongodb_test SOURCES store_test.cpp LINK nebis_mongodb_client nebis_test_servers Nebis::conformance
           LABELS integration TOGETHER)
nebis_test(mongodb_clusters_test SOURCES clusters_test.cpp LINK nebis_mongodb_client nebis_test_servers Nebis::conformance
           LABELS integration TIMEOUT 1200 TOGETHER LONG)
