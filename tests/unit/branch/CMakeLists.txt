nebis_test(branch_test SOURCES branch_test.cpp LINK Nebis::core Nebis::memory LABELS unit race)
