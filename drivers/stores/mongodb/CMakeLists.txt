# libmongoc is loaded at run time (client/library.hpp), so only its headers are needed here.
nebis_driver(store_mongodb EXPORT mongodb REGISTERS mongodb::add_to
    SOURCES client/call_scope.cpp client/cluster.cpp client/connect.cpp client/connection.cpp client/document.cpp client/errors.cpp
            client/library.cpp client/url.cpp admin_session.cpp batch.cpp maintenance.cpp migrations.cpp record_document.cpp
            schema.cpp server_checks.cpp session.cpp store.cpp table.cpp transfer.cpp
    PRIVATE_LINK ${CMAKE_DL_LIBS})
target_include_directories(nebis_store_mongodb SYSTEM PRIVATE "${NEBIS_MONGOC_INCLUDE}" "${NEBIS_BSON_INCLUDE}")

# For tests and benchmarks that send commands of their own.
add_library(nebis_mongodb_client INTERFACE)
target_include_directories(nebis_mongodb_client INTERFACE . ${NEBIS_PRIVATE_INCLUDES})
target_include_directories(nebis_mongodb_client SYSTEM INTERFACE "${NEBIS_MONGOC_INCLUDE}" "${NEBIS_BSON_INCLUDE}")
target_link_libraries(nebis_mongodb_client INTERFACE Nebis::mongodb)
