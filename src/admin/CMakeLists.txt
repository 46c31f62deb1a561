nebis_core_part(transfer
    SOURCES copy/copy.cpp copy/copy_metadata.cpp copy/copy_records.cpp erase/erase.cpp erase/record_eraser.cpp)
nebis_core_part(admin
    SOURCES actions.cpp admin_state.cpp by_request.cpp checkup.cpp configured_tables.cpp drain.cpp inputs.cpp json.cpp
            key_explainer.cpp listing.cpp migrate.cpp reseal.cpp search.cpp split.cpp stats.cpp status.cpp
            detail_filter.cpp listed_record.cpp step_records.cpp actions_on_steps.cpp steps/standing_effects.cpp
            consumers/crash_counter.cpp consumers/history.cpp consumers/origins.cpp consumers/parked.cpp consumers/parked_index.cpp
            consumers/parked_notes.cpp consumers/unfinished.cpp trial.cpp)
nebis_core_part(bulk
    SOURCES action_rules.cpp bulk/apply.cpp bulk/asking.cpp bulk/candidates.cpp bulk/file_plan.cpp bulk/plan.cpp bulk/planner.cpp
            bulk/reconciliation.cpp bulk/balance.cpp bulk/explained.cpp bulk/statement.cpp
            bulk/error_scope.cpp server_errors/count.cpp server_errors/settle.cpp server_errors/correction.cpp
            audit/earlier_try.cpp)
nebis_core_part(bulk_formats
    SOURCES sheets/cells.cpp bulk/columns.cpp sheets/csv.cpp sheets/decoding.cpp bulk/json.cpp bulk/matcher.cpp bulk/mentions.cpp
            sheets/numbers.cpp bulk/response_builder.cpp sheets/sheet.cpp sheets/table.cpp sheets/workbook.cpp
            sheets/workbook_numbers.cpp sheets/xml_walker.cpp sheets/zip.cpp sheets/budget.cpp bulk/amount_format.cpp
    LINK zip EXPAT::EXPAT)
