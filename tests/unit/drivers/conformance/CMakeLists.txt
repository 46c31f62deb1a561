nebis_test(wrong_stores_test SOURCES wrong_stores_test.cpp LINK Nebis::conformance Nebis::memory LABELS unit)
