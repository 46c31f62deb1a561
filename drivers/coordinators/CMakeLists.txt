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
if(NOT NEBIS_PORTABLE)
    list(APPEND sources seata/client.cpp seata/connection.cpp seata/open.cpp seata/protocol.cpp seata/transaction_manager.cpp
                        seata/witness_cleaner.cpp seata/witness_tables.cpp)
    list(APPEND definitions NEBIS_WITH_SEATA)
endif()
nebis_driver(coordinators EXPORT coordinators SOURCES ${sources} PRIVATE_LINK Threads::Threads ${libraries}
             PACKAGES Threads ${packages})
target_compile_definitions(nebis_coordinators PRIVATE ${definitions})
