nebis_driver(transport_coap EXPORT coap SOURCES messages.cpp server.cpp transport.cpp uploads.cpp LINK coap-3-openssl)
target_include_directories(nebis_transport_coap PRIVATE ../common)
