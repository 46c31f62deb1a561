# A blocking HTTP client for tests and shows.
add_library(nebis_test_http STATIC http_client.cpp)
target_include_directories(nebis_test_http PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/..")
target_link_libraries(nebis_test_http PRIVATE nebis_flags PUBLIC Boost::headers)

# Real Redis servers, and a scripted one that misbehaves.
add_library(nebis_test_redis STATIC redis_server.cpp fake_redis.cpp redis_users.cpp)
target_include_directories(nebis_test_redis PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/.." "${Nebis_SOURCE_DIR}" "${Nebis_SOURCE_DIR}/drivers/common")
target_link_libraries(nebis_test_redis PRIVATE nebis_flags nebis_source_dir PUBLIC Nebis::redis_client)

# Real servers for tests, run by tools/servers.
add_library(nebis_test_servers STATIC servers.cpp)
target_include_directories(nebis_test_servers PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/..")
target_link_libraries(nebis_test_servers PRIVATE nebis_flags nebis_source_dir)

# Real PostgreSQL servers.
add_library(nebis_test_postgres STATIC postgres_server.cpp)
target_include_directories(nebis_test_postgres PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/.." "${Nebis_SOURCE_DIR}/drivers/stores/postgres")
target_link_libraries(nebis_test_postgres PRIVATE nebis_flags PUBLIC nebis_test_servers nebis_store_postgres
                                                  PostgreSQL::PostgreSQL)

# Real MariaDB servers.
add_library(nebis_test_mariadb STATIC mariadb_server.cpp)
target_include_directories(nebis_test_mariadb PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/.." "${Nebis_SOURCE_DIR}/drivers/stores/mysql")
target_include_directories(nebis_test_mariadb SYSTEM PUBLIC "${NEBIS_MARIADB_INCLUDE}")
target_link_libraries(nebis_test_mariadb PRIVATE nebis_flags PUBLIC nebis_test_servers nebis_store_mysql mariadb)

# An HTTP server that sends what a script says.
add_library(nebis_test_fake_http STATIC fake_http.cpp)
target_link_libraries(nebis_test_fake_http PRIVATE nebis_flags)

# Real etcd servers.
add_library(nebis_test_etcd STATIC etcd_server.cpp)
target_include_directories(nebis_test_etcd PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/.." "${Nebis_SOURCE_DIR}/drivers/locks/etcd"
                                                  ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_test_etcd PRIVATE nebis_flags PUBLIC nebis_test_servers nebis_test_fake_http nebis_lock_etcd)

# Real ZooKeeper servers, and one that misbehaves. THREADED: with the client's blocking calls.
add_library(nebis_test_zookeeper STATIC fake_zookeeper.cpp zookeeper_server.cpp)
target_include_directories(nebis_test_zookeeper PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/.." "${Nebis_SOURCE_DIR}/drivers/locks/zookeeper")
target_include_directories(nebis_test_zookeeper SYSTEM PUBLIC "${NEBIS_ZOOKEEPER_INCLUDE}")
target_compile_definitions(nebis_test_zookeeper PRIVATE THREADED)
target_link_libraries(nebis_test_zookeeper PRIVATE nebis_flags zookeeper_mt PUBLIC nebis_test_servers nebis_lock_zookeeper)

# Either of the two, for what must hold on both.
add_library(nebis_test_sql STATIC sql_server.cpp)
target_link_libraries(nebis_test_sql PRIVATE nebis_flags nebis_test_postgres nebis_test_mariadb PUBLIC nebis_test_servers
                                          Nebis::core)
