nebis_driver(lock_local EXPORT local SOURCES gate.cpp table.cpp)
