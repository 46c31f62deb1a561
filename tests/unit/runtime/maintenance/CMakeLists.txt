nebis_test(upkeep_test SOURCES schedule_test.cpp LINK Nebis::core LABELS unit)
