nebis_driver(lock_etcd EXPORT etcd REGISTERS etcd::add_to
    SOURCES base64.cpp client.cpp errors.cpp http.cpp lock.cpp settings.cpp gateway_json.cpp
    NEEDS http_client
    PRIVATE_LINK OpenSSL::Crypto
    PACKAGES "OpenSSL")
