add_library(nebis_strawman STATIC strawman.cpp sqlite_strawman.cpp)
target_include_directories(nebis_strawman PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(nebis_strawman PRIVATE nebis_flags SQLite3::SQLite3 PUBLIC Threads::Threads)

# The same in a real Redis and on real databases.
add_library(nebis_strawman_engines STATIC redis_lock.cpp postgres_table.cpp mysql_table.cpp)
target_include_directories(nebis_strawman_engines PUBLIC "${Nebis_SOURCE_DIR}/drivers/common" PRIVATE "${Nebis_SOURCE_DIR}/src")
target_include_directories(nebis_strawman_engines SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
target_link_libraries(nebis_strawman_engines PRIVATE nebis_flags PostgreSQL::PostgreSQL mariadb
                                             PUBLIC nebis_strawman Nebis::redis_client)

nebis_test(strawman_test SOURCES strawman_test.cpp strawman_race_test.cpp LINK nebis_strawman LABELS race)
nebis_test(strawman_conformance_test SOURCES strawman_conformance_test.cpp LINK nebis_strawman Nebis::conformance LABELS unit)
nebis_test(strawman_servers_test SOURCES strawman_servers_test.cpp
           LINK nebis_strawman_engines nebis_checker nebis_test_redis nebis_test_postgres nebis_test_mariadb Nebis::redis
           LABELS integration)
