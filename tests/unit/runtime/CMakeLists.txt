nebis_test(runtime_test
    SOURCES maintenance/redelivery_test.cpp call/claims_test.cpp ../public/codec_test.cpp engine/engine_test.cpp engine/extensions_test.cpp call/faults_test.cpp admission/flood_test.cpp
            backend/gate_faults_test.cpp call/hooked_test.cpp duplicates/joining_test.cpp duplicates/local_cache_test.cpp engine/metrics_test.cpp ../admin/records_test.cpp ../base/owner_test.cpp backend/queue_test.cpp ../protocol/record_rules_test.cpp
            ../drivers/sql/schema_text_test.cpp backend/store_clock_test.cpp call/unprotected_test.cpp maintenance/upkeep_test.cpp engine/wrapped_test.cpp
            ../public/idempotent_test.cpp call/existing_records_test.cpp attempt/late_attempt_test.cpp
            maintenance/failpoints_test.cpp engine/key_rule_guard_test.cpp engine/earlier_records_test.cpp duplicates/repeats_test.cpp
            backend/slow_store_test.cpp
    LINK Nebis::messaging Nebis::core Nebis::memory Nebis::local
    LABELS unit)
set_target_properties(runtime_test PROPERTIES UNITY_BUILD_BATCH_SIZE 9)  # one batch would take over a minute after each edit
nebis_test(many_keys_long_test SOURCES engine/many_keys_long_test.cpp LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS long TIMEOUT 600)
nebis_test(old_keys_test SOURCES engine/old_keys_test.cpp LINK Nebis::core Nebis::memory Nebis::local LABELS unit)
nebis_test(scheduled_cleanup_test SOURCES maintenance/scheduled_cleanup_test.cpp LINK Nebis::core Nebis::memory Nebis::local LABELS unit)
# These use SQLite. Their helpers have the same names as those of runtime_test, so they are a second program.
nebis_test(engine_on_sqlite_test
    SOURCES engine/batch_order_test.cpp engine/sequence_test.cpp maintenance/background_resolver_test.cpp
            call/corrected_requests_test.cpp call/provider_key_test.cpp call/own_rows_test.cpp
            engine/fork_test.cpp call/nested_calls_test.cpp call/reporting_test.cpp ../payload/stored_responses_test.cpp
            engine/many_keys_test.cpp engine/promises_test.cpp engine/secrets_test.cpp call/thread_exit_test.cpp
            ../payload/stored_secrets_test.cpp ../payload/sealing_test.cpp ../payload/spill_files_test.cpp engine/idle_settings_test.cpp duplicates/remote_waiters_test.cpp
    LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite LABELS unit)
nebis_test(steps_test SOURCES call/abandoned_test.cpp call/old_steps_test.cpp call/step_rules_test.cpp call/steps_test.cpp call/undo_steps_test.cpp
                              call/undo_declarations_test.cpp call/second_runs_test.cpp call/declined_requests_test.cpp
           LINK Nebis::core Nebis::memory Nebis::local Nebis::sqlite Nebis::http LABELS unit)
