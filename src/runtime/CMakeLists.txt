nebis_core_part(runtime
    SOURCES admission/caller_quota.cpp admission/dry_run_table.cpp admission/key_filter.cpp
            admission/shared_observations.cpp
            attempt/classify_exception.cpp attempt/coordinator.cpp attempt/execution.cpp attempt/lease_renewer.cpp
            maintenance/standing_entries.cpp attempt/step_obstacles.cpp
            attempt/journal_writes.cpp
            attempt/step_conclusion.cpp attempt/step_run.cpp attempt/stored_response.cpp attempt/write_marks.cpp
            backend/admin_client.cpp backend/batch_queue.cpp backend/gate_client.cpp backend/job.cpp backend/store_client.cpp
            backend/locked_records.cpp backend/store_pace.cpp
            call/admit.cpp call/backend_actions.cpp call/begin_handoff.cpp call/call.cpp call/completion.cpp
            call/delivery.cpp call/handler_actions.cpp call/hosted_attempt.cpp call/out_of_resources.cpp call/previous_keys.cpp
            call/request_log.cpp call/request_report.cpp call/senders.cpp call/simulated_crash.cpp call/step_actions.cpp
            call/failure_record.cpp call/mark_actions.cpp call/wait_actions.cpp call/parts/answer_builder.cpp call/parts/attempt_result.cpp
            call/parts/commit_part.cpp call/parts/correction.cpp call/parts/flight_member.cpp call/parts/handler_runner.cpp
            call/parts/quota_ticket.cpp call/parts/request_hasher.cpp call/parts/request_snapshot.cpp
            call/parts/observer.cpp call/parts/resume_part.cpp call/parts/step_part.cpp call/parts/unprotected.cpp
            context/handler_checks.cpp context/operation_state.cpp context/previous_key.cpp context/shard_map.cpp
            context/abandoned_runner.cpp context/open_claims.cpp backend/refused_writes.cpp
            attempt/provider_key.cpp call/parts/provider_key_part.cpp context/own_rows.cpp
            duplicates/local_cache.cpp duplicates/remote_waiters.cpp duplicates/single_flight.cpp
            engine/backends.cpp engine/core.cpp engine/engine.cpp engine/extension_lookup.cpp engine/fleet_checks.cpp
            engine/gauges.cpp engine/health.cpp engine/operation_registry.cpp engine/run_batch.cpp
            engine/abandoned.cpp engine/lock_probe.cpp engine/run_sequence.cpp engine/steps.cpp
            engine/earlier_records.cpp engine/route_history.cpp engine/route_rules.cpp engine/startup_advice.cpp
            maintenance/ended_leases.cpp maintenance/eviction_retries.cpp maintenance/held_keys.cpp maintenance/record_actions.cpp maintenance/scheduler.cpp
            maintenance/step_keeper.cpp
            maintenance/step_lookup.cpp maintenance/abandoned_requests.cpp
            reporting/canary.cpp reporting/erased_callers.cpp reporting/note_store.cpp reporting/old_key_review.cpp
            reporting/operation_note.cpp reporting/place_note.cpp
            reporting/background_resolver.cpp reporting/questions.cpp reporting/request_series.cpp
            reporting/record_notes.cpp reporting/reporter.cpp reporting/summarizer.cpp reporting/summary.cpp
    LINK prometheus-cpp::core)
