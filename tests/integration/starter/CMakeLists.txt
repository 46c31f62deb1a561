nebis_test(several_machines_test SOURCES several_machines_test.cpp LINK nebis_source_dir nebis_test_servers Nebis::starter
           LABELS integration kill TIMEOUT 120)
nebis_test(configured_engine_test SOURCES configured_test.cpp LINK nebis_test_servers Nebis::starter
           LABELS integration TIMEOUT 120)
