nebis_program(coap_test_server SOURCES server.cpp LINK Nebis::coap Nebis::starter)
foreach(suite IN ITEMS WithCoapClient WithDatagrams)
    if(suite STREQUAL "WithDatagrams")  # this adapter rarely changes
        set(length LONG TIMEOUT 240)
    endif()
    nebis_script_test(coap.${suite}
        COMMAND python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/coap_test.py" ${suite}
        ENVIRONMENT "SERVER=$<TARGET_FILE:coap_test_server>" "PYTHONPATH=${Nebis_SOURCE_DIR}/tests/support"
        LABELS integration ${length})
endforeach()
