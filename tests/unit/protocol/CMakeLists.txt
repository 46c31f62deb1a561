nebis_test(protocol_test
    SOURCES execute_test.cpp modes_test.cpp duplicates_test.cpp flood_test.cpp invariant_test.cpp lease_schedule_test.cpp
            slow_store_test.cpp
    LINK Nebis::core
    LABELS unit)
nebis_test(step_protocol_test SOURCES step_rules_test.cpp LINK Nebis::core LABELS unit)
