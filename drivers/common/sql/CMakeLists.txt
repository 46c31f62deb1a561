nebis_core_part(sql
    SOURCES archive_options.cpp atomic_reports.cpp schema_text.cpp)
