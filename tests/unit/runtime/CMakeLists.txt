nebis_test(runtime_test
    SOURCES cases_test.cpp claims_test.cpp codec_test.cpp engine_test.cpp extensions_test.cpp faults_test.cpp flood_test.cpp
            gate_faults_test.cpp hooked_test.cpp joining_test.cpp local_cache_test.cpp metrics_test.cpp operators_test.cpp owner_test.cpp queue_test.cpp row_rules_test.cpp
            schema_text_test.cpp store_clock_test.cpp unprotected_test.cpp upkeep_test.cpp wrapped_test.cpp
    LINK Nebis::core Nebis::memory Nebis::local
    LABELS unit
    TIMEOUT 30)
nebis_test(engine_on_sqlite_test SOURCES many_keys_test.cpp promises_test.cpp secrets_test.cpp thread_exit_test.cpp LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS unit)
nebis_test(sealing_test SOURCES sealing_test.cpp LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS unit TIMEOUT 120)
nebis_test(many_keys_long_test SOURCES many_keys_long_test.cpp LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS long TIMEOUT 600)
target_include_directories(many_keys_long_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
target_include_directories(runtime_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
target_include_directories(engine_on_sqlite_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
target_include_directories(sealing_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
nebis_test(answer_files_test SOURCES answer_files_test.cpp LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS unit TIMEOUT 60)
target_include_directories(answer_files_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
nebis_test(scheduled_cleanup_test SOURCES scheduled_cleanup_test.cpp LINK Nebis::core Nebis::memory Nebis::local LABELS unit)
target_include_directories(scheduled_cleanup_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
nebis_test(runtime_inputs_test
    SOURCES batch_order_test.cpp corrected_requests_test.cpp fork_test.cpp nested_calls_test.cpp reporting_test.cpp stored_responses_test.cpp
    LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS unit TIMEOUT 60)
target_include_directories(runtime_inputs_test PRIVATE "${Nebis_SOURCE_DIR}/tests")
