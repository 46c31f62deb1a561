nebis_test(seal_test SOURCES key_ring_test.cpp LINK Nebis::core LABELS unit)
