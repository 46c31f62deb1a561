nebis_test(http_test
    SOURCES exchange_test.cpp handler_pool_test.cpp headers_test.cpp message_test.cpp path_test.cpp problems_test.cpp router_test.cpp
    LINK nebis_source_dir nebis_transport_http
    LABELS unit)
nebis_test(http_wire_test
    SOURCES wire_test.cpp wire_stop_test.cpp wire_strict_test.cpp wire_framing_test.cpp
    LINK nebis_transport_http nebis_test_http
    LABELS unit)
foreach(test IN ITEMS http_test http_wire_test)
    if(TARGET ${test})
        target_include_directories(${test} PRIVATE "${Nebis_SOURCE_DIR}/adapters/http")
    endif()
endforeach()
if(TARGET http_wire_test)
    target_link_options(http_wire_test PRIVATE "LINKER:--wrap=close,--wrap=setsockopt")  # wire_stop_test.cpp
endif()
