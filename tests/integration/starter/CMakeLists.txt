nebis_test(starter_test SOURCES configured_test.cpp several_machines_test.cpp
           LINK nebis_source_dir nebis_test_servers Nebis::starter LABELS integration kill)
nebis_test_suites(starter_test SUITES ConfiguredEngine LABELS integration)
