nebis_test(c_api_test SOURCES async_test.cpp calls_test.cpp consumers_test.cpp crash_test.cpp records_test.cpp rules_test.cpp sizes_test.cpp
                              claims_test.cpp hosts_test.cpp marks_test.cpp parking_test.cpp repeats_test.cpp senders_test.cpp steps_test.cpp transactions_test.cpp
           LINK nebis_c_static nebis_test_sql Nebis::messaging Nebis::starter
           LABELS integration kill TOGETHER)
nebis_script_test(c_api.exports
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/exports" $<TARGET_FILE:nebis_c> "${Nebis_SOURCE_DIR}/bindings/c/include/nebis/nebis.h"
            "${Nebis_SOURCE_DIR}/bindings/c/include/nebis/host.h"
            "${Nebis_SOURCE_DIR}/bindings/c/include/nebis/operators.h"
    LABELS golden)
