if(NOT (TARGET Nebis::http AND TARGET Nebis::memory AND TARGET Nebis::local AND TARGET Nebis::sqlite))
    return()  # a tree without one of these
endif()
nebis_test(http_server_test
    SOURCES answers_test.cpp callers_test.cpp contract_test.cpp hang_up_test.cpp keys_test.cpp replay_test.cpp routes_test.cpp
            adapter_test.cpp beast_test.cpp
    LINK Nebis::http Nebis::memory Nebis::local Nebis::sqlite nebis_test_http
    LABELS integration)
# A program of its own, so that the group tsan builds no more than this.
nebis_test(http_race_test
    SOURCES race_test.cpp
    LINK Nebis::http Nebis::memory Nebis::local nebis_test_http
    LABELS race)
