nebis_core_part(admin
    SOURCES checkup.cpp configured_tables.cpp drain.cpp migrate.cpp records.cpp reseal.cpp split.cpp)
