# One library holds the keys under `coordinators` and the drivers that are built.
set(sources settings/loader.cpp settings/section.cpp)
set(needs "")
set(definitions "")
if(NEBIS_WITH_DTM)
    list(APPEND sources dtm/api.cpp dtm/client.cpp dtm/coordinator.cpp dtm/settings.cpp)
    set(needs NEEDS http_client)
    list(APPEND definitions NEBIS_WITH_DTM)
endif()
if(NOT NEBIS_PORTABLE)
    list(APPEND sources seata/client.cpp seata/connection.cpp seata/open.cpp seata/protocol.cpp seata/transaction_manager.cpp
                        seata/witness_cleaner.cpp seata/witness_tables.cpp)
    list(APPEND definitions NEBIS_WITH_SEATA)
endif()
nebis_driver(coordinators EXPORT coordinators REGISTERS coordinators::add_to
    SOURCES ${sources} PRIVATE_LINK Threads::Threads PACKAGES Threads ${needs})
target_compile_definitions(nebis_coordinators PRIVATE ${definitions})
