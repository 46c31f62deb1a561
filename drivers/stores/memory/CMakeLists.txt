nebis_driver(store_memory EXPORT memory REGISTERS memory::add_to
    SOURCES store.cpp table.cpp admin_data.cpp)
