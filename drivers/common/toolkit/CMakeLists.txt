nebis_core_part(toolkit
    SOURCES key_label.cpp lock_value.cpp password_file.cpp settings_reader.cpp)
