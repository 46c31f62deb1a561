# One HTTP request: the service asks its bank with it, the show and the torture ask the service.
add_library(nebis_order_call STATIC call.cpp)
target_include_directories(nebis_order_call PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(nebis_order_call PRIVATE nebis_flags PUBLIC Boost::headers Threads::Threads)

# Starting and ending programs; the torture does too.
add_library(nebis_order_launch STATIC show/launch.cpp show/launch_gateway.cpp show/child.cpp)
target_include_directories(nebis_order_launch PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/show")
target_link_libraries(nebis_order_launch PRIVATE nebis_flags PUBLIC nebis_order_call)

if(NOT NEBIS_BUILD_EXAMPLES)
    return()  # NEBIS_BUILD_DEMO needs no more
endif()

# What the order service is made of; the torture program builds a service of its own from it.
add_library(nebis_order_service STATIC service.cpp settings.cpp order.cpp sqlite_order_book.cpp postgres_order_book.cpp
                                       mysql_order_book.cpp payments.cpp)
target_include_directories(nebis_order_service SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
target_include_directories(nebis_order_service PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(nebis_order_service PRIVATE nebis_flags CLI11::CLI11
                                          Nebis::mysql Nebis::postgres mariadb PostgreSQL::PostgreSQL
                                          PUBLIC nebis_order_call Nebis::core Nebis::http Nebis::sqlite Nebis::local Nebis::redis)
nebis_program(nebis-order-service SOURCES main.cpp LINK nebis_order_service)

nebis_program(nebis-flaky-bank SOURCES bank/main.cpp bank/ledger.cpp LINK Boost::json CLI11::CLI11 Threads::Threads)

nebis_program(nebis-order-show SOURCES show/main.cpp show/stage.cpp LINK nebis_order_launch Boost::json CLI11::CLI11)
add_dependencies(nebis-order-show nebis-order-service nebis-flaky-bank)
nebis_script_test(order_show.once COMMAND nebis-order-show --once LABELS integration SERIAL)
nebis_script_test(order_show.serves COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/show/check" $<TARGET_FILE:nebis-order-show>
                  LABELS integration SERIAL)

# Real servers and what befalls them; the torture uses them, too.
add_library(nebis_order_servers STATIC cluster/redis_group.cpp "${Nebis_SOURCE_DIR}/tests/support/servers.cpp")
target_include_directories(nebis_order_servers PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/cluster" "${Nebis_SOURCE_DIR}/tests")
target_link_libraries(nebis_order_servers PRIVATE nebis_flags nebis_source_dir PUBLIC nebis_order_launch)

# A bank that pays when nobody waits for it any more.
nebis_test(order_payments_test SOURCES payments_test.cpp LINK nebis_order_launch nebis_source_dir Boost::json
           LABELS integration)
if(TARGET order_payments_test)
    add_dependencies(order_payments_test nebis-order-service nebis-flaky-bank)
endif()

# Several machines' worth of order services: `make run-cluster`.
nebis_program(nebis-order-cluster
    SOURCES cluster/main.cpp cluster/fleet.cpp cluster/customers.cpp cluster/troubles.cpp cluster/audit.cpp
    LINK nebis_order_servers PostgreSQL::PostgreSQL mariadb CLI11::CLI11)
target_include_directories(nebis-order-cluster SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
add_dependencies(nebis-order-cluster nebis-order-service nebis-flaky-bank)
foreach(store IN ITEMS postgres mysql)
    nebis_script_test(order_cluster.${store} COMMAND nebis-order-cluster --store ${store} --orders 300 --seconds 15 --rounds 1
                      LABELS integration TIMEOUT 240 PROCESSORS 2 LONG)
endforeach()
# The same without Nebis: the audit must find what Nebis prevents.
nebis_script_test(order_cluster.audit_bites COMMAND nebis-order-cluster --orders 60 --seconds 2 --rounds 0 --set
                  enforcement=off LABELS integration TIMEOUT 120 PROCESSORS 2 LONG)
if(NEBIS_BUILD_TESTS)
    set_tests_properties(order_cluster.audit_bites PROPERTIES PASS_REGULAR_EXPRESSION "doubled=[1-9]")
endif()
