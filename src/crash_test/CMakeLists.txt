nebis_core_part(crash_test SOURCES attempt.cpp judge.cpp plan.cpp report.cpp scenarios.cpp)
