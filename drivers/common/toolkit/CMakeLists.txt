nebis_core_part(toolkit
    SOURCES key_label.cpp lock_value.cpp password_file.cpp record_rules.cpp response_format.cpp session_watch.cpp
            settings_reader.cpp)
