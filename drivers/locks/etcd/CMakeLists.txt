nebis_driver(lock_etcd EXPORT etcd REGISTERS etcd::add_to
    SOURCES client.cpp errors.cpp http.cpp lock.cpp settings.cpp gateway_json.cpp
    NEEDS http_client)
