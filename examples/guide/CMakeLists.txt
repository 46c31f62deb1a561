nebis_test(guide_test SOURCES guide_test.cpp service_test.cpp
           LINK Nebis::starter Nebis::http Nebis::conformance nebis_order_call
           LABELS integration TOGETHER)
