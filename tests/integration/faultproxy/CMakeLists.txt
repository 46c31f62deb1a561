nebis_test(faultproxy_redis_test SOURCES redis_test.cpp LINK nebis_faultproxy nebis_test_servers LABELS integration)
nebis_script_test(faultproxy.program COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/program_test" "$<TARGET_FILE:nebis-faultproxy>"
    LABELS integration)
