nebis_test(faultproxy_test SOURCES proxy_test.cpp conversation_test.cpp commands_test.cpp LINK nebis_faultproxy Boost::headers LABELS unit)
