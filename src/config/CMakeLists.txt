nebis_core_room(config
    SOURCES checks.cpp contradictions.cpp cron.cpp describe.cpp drivers.cpp fault.cpp instance_rows.cpp load.cpp names.cpp
            operation_rows.cpp reference.cpp resolve.cpp schema.cpp table.cpp value.cpp writer.cpp yaml.cpp
            cors_and_log_rows.cpp connections.cpp file_root.cpp placeholders.cpp spellings.cpp url.cpp
    LINK yaml-cpp
    ROOMS identify observe seal)
