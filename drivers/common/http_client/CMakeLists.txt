nebis_driver(support_http_client EXPORT http_client SOURCES client.cpp url.cpp PRIVATE_LINK CURL::libcurl PACKAGES "CURL")
