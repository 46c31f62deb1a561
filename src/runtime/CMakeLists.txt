nebis_core_room(runtime
    SOURCES actions.cpp answer_files.cpp answering.cpp batch.cpp batch_queue.cpp broken_off.cpp call.cpp caller_quota.cpp caretaker.cpp change_watch.cpp checkup.cpp classify.cpp
            codec.cpp completion.cpp compose.cpp configured_tables.cpp core.cpp drain.cpp engine.cpp eviction_list.cpp execution.cpp extensions.cpp flights.cpp flood.cpp futex.cpp
            gate_line.cpp handling.cpp health.cpp
            job.cpp joining.cpp local_cache.cpp migrate.cpp observe_book.cpp operation_state.cpp operators.cpp owner.cpp probe.cpp redaction.cpp relay.cpp renewer.cpp reseal.cpp row_rules.cpp
            schema_text.cpp scrape.cpp sealed_gate.cpp sealed_store.cpp sealing.cpp seen_keys.cpp shards.cpp snapshot.cpp split.cpp store_defaults.cpp store_line.cpp throw_for.cpp timers.cpp unprotected.cpp wiring.cpp
            advice.cpp correction.cpp fork.cpp inner_failures.cpp refusals.cpp reporting.cpp
            key_rule_guard.cpp previous_keys.cpp stored_json.cpp
    LINK bloom
    ROOMS config identify observe protocol seal upkeep)
nebis_compile_alone(row_rules.cpp)  # `make mutate` changes it twenty times
