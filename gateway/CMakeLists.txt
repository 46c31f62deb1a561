# The reverse proxy of `nebis gateway`. It is linked into that program and is not installed as a library.
add_library(nebis_gateway STATIC
    demo/shop.cpp
    setup/keys.cpp
)
target_include_directories(nebis_gateway PUBLIC include . "${Nebis_SOURCE_DIR}/adapters/http" PRIVATE ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_gateway PUBLIC Nebis::http
                                    PRIVATE nebis_flags CURL::libcurl OpenSSL::SSL OpenSSL::Crypto event_core)

add_subdirectory(callers)
target_link_libraries(nebis_gateway PUBLIC nebis_gateway_callers)
