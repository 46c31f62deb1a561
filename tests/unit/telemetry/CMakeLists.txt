nebis_test(observe_test
    SOURCES lease_advice_test.cpp log_test.cpp messages_test.cpp metrics_test.cpp
    LINK nebis_source_dir Nebis::core
    LABELS unit)
