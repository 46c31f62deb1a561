if(NOT (TARGET Nebis::http AND TARGET Nebis::memory AND TARGET Nebis::local AND TARGET Nebis::sqlite))
    return()  # a tree without one of these
endif()
nebis_test(http_server_test
    SOURCES answers_test.cpp callers_test.cpp contract_test.cpp hang_up_test.cpp keys_test.cpp replay_test.cpp routes_test.cpp
    LINK Nebis::http Nebis::memory Nebis::local Nebis::sqlite nebis_test_http
    LABELS integration
    TIMEOUT 60)
nebis_test(http_beast_test
    SOURCES beast_test.cpp
    LINK Nebis::http Nebis::memory Nebis::sqlite nebis_test_http
    LABELS integration
    TIMEOUT 60)
nebis_test(http_race_test
    SOURCES race_test.cpp
    LINK Nebis::http Nebis::memory Nebis::local nebis_test_http
    LABELS race
    TIMEOUT 120)
nebis_test(http_adapter_test
    SOURCES adapter_test.cpp
    LINK Nebis::http Nebis::memory nebis_test_http
    LABELS integration
    TIMEOUT 90)
