nebis_test(regress_test
    SOURCES credentials_test.cpp late_executor_test.cpp listed_causes_test.cpp stop_test.cpp
    LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite
    LABELS regress)
