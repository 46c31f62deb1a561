nebis_driver(lock_etcd EXPORT etcd
    SOURCES base64.cpp client.cpp errors.cpp http.cpp lock.cpp settings.cpp gateway_json.cpp
    PRIVATE_LINK CURL::libcurl OpenSSL::Crypto
    PACKAGES "CURL" "OpenSSL")
