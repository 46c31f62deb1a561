# Who is calling, and the gateway's own HTTP requests. It needs no event loop, so its tests link it without the proxy.
nebis_library(nebis_gateway_callers STATIC
    caller.cpp fetch.cpp fields.cpp forward_auth.cpp header_callers.cpp identity_headers.cpp jwt_caller.cpp
    jwt_keys.cpp jwt_signature.cpp jwt_token.cpp key_source.cpp resolver.cpp
    dpop.cpp host_lookup.cpp webhook_providers.cpp webhook_signature.cpp
)
target_include_directories(nebis_gateway_callers PUBLIC .. PRIVATE ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_gateway_callers PUBLIC Nebis::core PRIVATE Nebis::http_client OpenSSL::Crypto)
