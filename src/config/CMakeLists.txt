nebis_core_part(config
    SOURCES configuration.cpp declared_keys.cpp
            keys/http_and_log_keys.cpp cross_checks.cpp diagnostics.cpp keys/instance_keys.cpp json_schema.cpp
            key_names.cpp key_table.cpp load.cpp keys/operation_keys.cpp reference_page.cpp resolve.cpp keys/storage_keys.cpp
            foreign_exceptions.cpp keys/reporting_keys.cpp step_settings.cpp value.cpp value_checks.cpp
            input/connections.cpp input/file_root.cpp input/placeholders.cpp input/sources.cpp input/url.cpp
            input/value_spellings.cpp input/yaml.cpp schedule/cron.cpp schedule/time_zone.cpp
            spring/borrowed_connections.cpp spring/documents.cpp spring/own_keys.cpp spring/profiles.cpp
            spring/properties.cpp
    LINK yaml-cpp)
