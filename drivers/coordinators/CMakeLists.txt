# One library holds the keys under `coordinators` and the drivers that are built.
set(sources settings/loader.cpp settings/section.cpp)
set(libraries "")
set(packages "")
set(definitions "")
if(NEBIS_WITH_DTM)
    list(APPEND sources dtm/api.cpp dtm/client.cpp dtm/coordinator.cpp dtm/http_client.cpp dtm/settings.cpp)
    list(APPEND libraries CURL::libcurl)
    list(APPEND packages CURL)
    list(APPEND definitions NEBIS_WITH_DTM)
endif()
nebis_driver(coordinators EXPORT coordinators SOURCES ${sources} PRIVATE_LINK Threads::Threads ${libraries}
             PACKAGES Threads ${packages})
target_compile_definitions(nebis_coordinators PRIVATE ${definitions})
