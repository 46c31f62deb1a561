# The admin API, its access rules and the routes of the page, without a server. The program and the C API link it.
nebis_library(nebis_dashboard STATIC
    access.cpp access_token.cpp api.cpp audit_actions.cpp bulk_api.cpp bulk_jobs.cpp embedded.cpp input.cpp
    password_hash.cpp password_login.cpp problem.cpp record_filter.cpp routes.cpp settings.cpp site.cpp uploads.cpp)
target_include_directories(nebis_dashboard PUBLIC "${Nebis_SOURCE_DIR}" "${Nebis_SOURCE_DIR}/adapters/http" ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_dashboard PUBLIC Nebis::http PRIVATE OpenSSL::Crypto nebis_dashboard_assets)
if(NOT NEBIS_PORTABLE)
    target_link_libraries(nebis_dashboard PRIVATE crypt)
endif()

# api.cpp includes the OpenAPI file as a string literal.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
file(READ openapi.json openapi)
file(CONFIGURE OUTPUT generated/openapi.inc CONTENT "R\"json(@openapi@)json\"" @ONLY)
target_include_directories(nebis_dashboard PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/generated")
