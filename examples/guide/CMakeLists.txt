nebis_test(guide_test SOURCES guide_test.cpp service_test.cpp
           LINK Nebis::starter Nebis::http Nebis::conformance nebis_order_call
           LABELS integration TOGETHER)
if(TARGET CURL::libcurl)
    nebis_test(guide_curl_test SOURCES curl_test.cpp LINK Nebis::core CURL::libcurl LABELS integration)
endif()
