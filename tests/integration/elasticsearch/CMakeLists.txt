# All cases share one node: OpenSearch, or the kind that NEBIS_SEARCH_SERVER names.
nebis_test(search_store_test SOURCES conformance_search.cpp replies_test.cpp setups_test.cpp
           LINK nebis_test_servers nebis_test_fake_http Nebis::conformance Nebis::elasticsearch
           LABELS integration TOGETHER)
target_include_directories(search_store_test PRIVATE "${Nebis_SOURCE_DIR}/drivers/stores")
nebis_script_test(search_store.elasticsearch COMMAND search_store_test ENVIRONMENT NEBIS_SEARCH_SERVER=elasticsearch
                  LABELS integration TIMEOUT 1200 LONG)
if(TARGET nebis)
    nebis_script_test(search_store.gateway
                      COMMAND "${Nebis_SOURCE_DIR}/tests/admin/search_store_test.py" $<TARGET_FILE:nebis>
                      LABELS integration TIMEOUT 1800 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 SERIAL LONG)
endif()
