nebis_driver(store_memory EXPORT memory SOURCES store.cpp table.cpp admin_data.cpp)
