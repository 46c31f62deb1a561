nebis_test(gateway_callers_test
    SOURCES callers_test.cpp fetch_test.cpp forward_auth_test.cpp jwks_test.cpp jwt_test.cpp resolver_test.cpp
            host_lookup_test.cpp
    LINK nebis_gateway_callers nebis_test_fake_http OpenSSL::SSL LABELS unit parser TOGETHER)
nebis_test(gateway_framing_test SOURCES framing_test.cpp LINK nebis_gateway LABELS unit parser)
