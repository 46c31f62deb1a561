if(NOT TARGET nebis_order_service)
    return()  # without the examples there is nothing to torture
endif()

nebis_program(nebis-torture-service SOURCES torture_service.cpp checkouts.cpp parts.cpp diary.cpp operators_door.cpp
              LINK nebis_order_service Nebis::etcd Nebis::redis_store Nebis::starter Nebis::zookeeper)
nebis_program(nebis-torture-upstream SOURCES upstream.cpp "${Nebis_SOURCE_DIR}/examples/order_service/bank/ledger.cpp"
              LINK nebis_order_call Boost::json OpenSSL::Crypto)
# Order services on real servers, their clients, and who sees what they do.
add_library(nebis_torture_stage STATIC load.cpp http_target.cpp islands.cpp engines.cpp services.cpp evidence.cpp transactions.cpp
                                       sqlite_witness.cpp postgres_witness.cpp mysql_witness.cpp redis_witness.cpp
                                       chaos.cpp pulse.cpp trial.cpp vitals.cpp secrets.cpp at_rest.cpp gateways.cpp
                                       document_stores.cpp opensearch_witness.cpp
                                       "${Nebis_SOURCE_DIR}/tests/support/planted.cpp")
nebis_compile_alone(mysql_witness.cpp document_stores.cpp opensearch_witness.cpp)
target_include_directories(nebis_torture_stage SYSTEM PRIVATE "${NEBIS_MARIADB_INCLUDE}")
target_include_directories(nebis_torture_stage PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(nebis_torture_stage PRIVATE nebis_flags nebis_source_dir SQLite3::SQLite3 PostgreSQL::PostgreSQL mariadb
                                          PUBLIC nebis_checker nebis_order_servers)
target_include_directories(nebis_torture_stage PRIVATE ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_torture_stage PRIVATE Nebis::http_client)
add_dependencies(nebis_torture_stage nebis-torture-service nebis-torture-upstream nebis-flaky-bank)

nebis_program(nebis-torture SOURCES main.cpp straw_man.cpp LINK nebis_torture_stage nebis_strawman_engines CLI11::CLI11)
nebis_program(nebis-soak SOURCES soak.cpp drift.cpp straw_man.cpp LINK nebis_torture_stage nebis_strawman_engines
              CLI11::CLI11)
target_compile_options(nebis-torture PRIVATE ${NEBIS_UNOPTIMIZED})
target_compile_options(nebis-soak PRIVATE ${NEBIS_UNOPTIMIZED})

# `make test-all` has one run for the library and one for the gateway. The other runs are in `make test-long`.
nebis_script_test(torture.straw_man COMMAND nebis-torture --straw-man --seed 1 LABELS integration TIMEOUT 90 LONG)
nebis_script_test(torture.straw_man_on_servers COMMAND nebis-torture --straw-man --seed 1 --store postgres --gate redis
                  LABELS integration TIMEOUT 120 LONG)
nebis_script_test(torture.quick COMMAND nebis-torture --short --seed 20240817 LABELS kill SERIAL)
set_property(GLOBAL APPEND PROPERTY NEBIS_SANITIZE_TESTS nebis-torture)
nebis_script_test(torture.stand_still COMMAND nebis-torture --store postgres --gate redis --stand-still --cycles 2
                  LABELS integration TIMEOUT 240 LONG)
nebis_script_test(torture.full_disk COMMAND nebis-torture --full-disk --cycles 6 LABELS integration TIMEOUT 240 LONG)
foreach(store IN ITEMS postgres mysql redis)
    nebis_script_test(torture.full_disk_${store} COMMAND nebis-torture --full-disk --store ${store} --cycles 2
                      LABELS integration TIMEOUT 240 LONG)
endforeach()
nebis_script_test(torture.steps COMMAND nebis-torture --mode steps --cycles 10 LABELS integration TIMEOUT 240 LONG)
nebis_script_test(torture.starved COMMAND nebis-torture --starved --cycles 6 LABELS integration TIMEOUT 240 LONG)
# A `thread_local` that needs a destructor ends a process that has no memory to note it: there is PerThread instead.
nebis_script_test(torture.no_thread_local_ends_a_service
                  COMMAND bash -c "names=$('${CMAKE_NM}' -D --undefined-only $0) && grep -q pthread_setspecific <<<$names && ! grep __cxa_thread_atexit <<<$names"
                          $<TARGET_FILE:nebis-torture-service>
                  LABELS integration LONG)
nebis_script_test(torture.partition COMMAND nebis-torture --partition --store mysql --cycles 2 LABELS integration TIMEOUT 240 LONG)
nebis_script_test(torture.clocks COMMAND nebis-torture --clocks --gate zookeeper --cycles 6 LABELS integration TIMEOUT 240 LONG)
nebis_script_test(torture.opensearch COMMAND nebis-torture --store elasticsearch --cycles 10 --lease-millis 4000
                  --patience-seconds 200 LABELS integration TIMEOUT 900 SERIAL LONG)
nebis_script_test(torture.locks COMMAND nebis-torture --gate zookeeper --cycles 4 LABELS integration TIMEOUT 240 LONG)
nebis_script_test(torture.redis_store COMMAND nebis-torture --store redis --gate etcd --cycles 10 LABELS integration
                  TIMEOUT 240 LONG)
nebis_script_test(torture.unprotected_is_convicted COMMAND nebis-torture --unprotected --store redis --cycles 2
                  LABELS integration TIMEOUT 240 LONG)
if(TARGET nebis AND TARGET nebis_gateway)
    # Ten cycles contain every kind of fault.
    nebis_script_test(torture.gateway COMMAND nebis-torture --gateway --cycles 10 --seed 20240817 NEEDS nebis LABELS integration)
    nebis_script_test(torture.gateway_on_servers COMMAND nebis-torture --gateway --store postgres --gate redis --cycles 10
                      NEEDS nebis LABELS integration TIMEOUT 240 LONG)
    nebis_script_test(torture.gateway_receipts COMMAND nebis-torture --gateway --receipts --store postgres --gate redis
                      --cycles 10 NEEDS nebis LABELS integration TIMEOUT 240 LONG)
    nebis_script_test(torture.gateway_unprotected_is_convicted COMMAND nebis-torture --gateway --unprotected --cycles 2
                      NEEDS nebis LABELS integration TIMEOUT 240 LONG)
endif()
if(NEBIS_WITH_MONGODB)
    add_library(nebis_mongodb_witness STATIC mongodb_witness.cpp)
    target_link_libraries(nebis_mongodb_witness PRIVATE nebis_flags nebis_checker nebis_order_servers nebis_mongodb_client)
    target_link_libraries(nebis_torture_stage PRIVATE nebis_mongodb_witness)
    set_property(SOURCE document_stores.cpp APPEND PROPERTY COMPILE_DEFINITIONS NEBIS_WITH_MONGODB)
    nebis_script_test(torture.mongodb COMMAND nebis-torture --store mongodb --cycles 10 LABELS integration TIMEOUT 600 SERIAL LONG)
endif()
# For `make chaos`, by the seed that it prints.
foreach(store IN ITEMS postgres mysql)
    nebis_script_test(torture.minute_${store} COMMAND nebis-torture --store ${store} --gate redis --stand-still
                      --still-seconds 60 --cycles 1 LABELS long TIMEOUT 600)
endforeach()
nebis_script_test(torture.postgres COMMAND nebis-torture --short --store postgres --gate redis-cluster LABELS long
                  TIMEOUT 1200 SERIAL)
nebis_script_test(torture.mysql COMMAND nebis-torture --short --store mysql --gate redis-sentinel LABELS long
                  TIMEOUT 1200 SERIAL)
nebis_script_test(torture.matrix COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/matrix" $<TARGET_FILE:nebis-torture> --cycles 1
                  --store sqlite mysql --gate local --trouble full-disk clocks LABELS integration TIMEOUT 240 LONG)
# Two services, their servers and up to 16 clients.
nebis_test(torture_services_test SOURCES services_test.cpp at_rest_test.cpp LINK nebis_torture_stage LABELS integration
           PROCESSORS 2)
nebis_test(torture_partition_test SOURCES partition_test.cpp LINK nebis_torture_stage LABELS integration)

nebis_test(drift_test SOURCES drift_test.cpp vitals_test.cpp drift.cpp vitals.cpp LABELS unit)
nebis_script_test(soak.quick COMMAND nebis-soak --time 20 --claim before LABELS integration TIMEOUT 240 SERIAL LONG)
nebis_script_test(soak.leaks_are_convicted COMMAND nebis-soak --time 14 --claim before --leak LABELS integration TIMEOUT 240
                  SERIAL LONG)
nebis_script_test(soak.straw_man COMMAND nebis-soak --straw-man --seed 2 LABELS integration TIMEOUT 90 LONG)

nebis_test(load_test SOURCES load_test.cpp transactions_test.cpp LINK nebis_torture_stage LABELS unit)
