nebis_driver(store_elasticsearch EXPORT elasticsearch REGISTERS elasticsearch::add_to
    SOURCES admin_session.cpp cluster.cpp errors.cpp index.cpp maintenance.cpp migrations.cpp nodes.cpp
            record_document.cpp record_index.cpp schema.cpp session.cpp settings.cpp store.cpp transfer.cpp
    NEEDS http_client)
