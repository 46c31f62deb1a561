nebis_core_part(sql
    SOURCES atomic_attempt.cpp
            archive_options.cpp atomic_reports.cpp finish_statement.cpp schema_text.cpp
            migrator.cpp schema_checks.cpp activity/server_activity.cpp server_errors.cpp server_session.cpp server_settings.cpp
            upsert.cpp
            borrowed/async_runner.cpp borrowed/blocking_runner.cpp borrowed/claim_statements.cpp borrowed/rules.cpp
            admin/dialect.cpp admin/record_lists.cpp admin/schema.cpp admin/session.cpp admin/transfer.cpp)
