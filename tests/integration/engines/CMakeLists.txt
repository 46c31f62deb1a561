# Engines as they are run: two instances, Redis in front, PostgreSQL or MariaDB behind, each way through a fault proxy.
function(nebis_engines_test name)
    nebis_test(engines_${name}_test SOURCES ${name}_servers_test.cpp LINK nebis_test_sql nebis_test_redis nebis_faultproxy
               Nebis::redis LABELS integration ${ARGN} TIMEOUT 300)
endfunction()
nebis_engines_test(faults kill)
nebis_engines_test(long_handlers kill)
nebis_engines_test(one_key kill)
# These judge how long callers wait, which a sanitizer's build can't promise, nor a machine that does much else.
nebis_engines_test(failing_parts SERIAL)
nebis_engines_test(storm)
nebis_engines_test(expired_rows)
nebis_engines_test(full_server)
nebis_engines_test(edges)
if(TARGET engines_edges_test)
    target_link_libraries(engines_edges_test PRIVATE Nebis::redis_store)
endif()
nebis_engines_test(health)
if(TARGET engines_health_test)
    target_link_libraries(engines_health_test PRIVATE Nebis::http nebis_test_http)
endif()
nebis_test(engines_expired_rows_long_test SOURCES expired_rows_long_test.cpp LINK nebis_test_sql nebis_test_redis nebis_faultproxy
           Nebis::redis LABELS long TIMEOUT 1800)
nebis_test(engines_stand_still_long_test SOURCES stand_still_long_test.cpp LINK nebis_test_sql nebis_test_redis nebis_checker
           Nebis::redis LABELS long TIMEOUT 600)
# Leases of seconds, and servers that have to answer in time.
nebis_engines_test(clocks kill SERIAL)
if(TARGET engines_clocks_test)
    target_link_libraries(engines_clocks_test PRIVATE nebis_checker Nebis::redis_store)
endif()
