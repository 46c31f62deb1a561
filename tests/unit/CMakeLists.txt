set(NEBIS_TIER 1)

# The folders mirror the product. A test program may take files from several of them, since each program costs a link.
add_subdirectory(protocol)
add_subdirectory(telemetry)
add_subdirectory(identify)
add_subdirectory(branch)
add_subdirectory(codec)
add_subdirectory(payload)
add_subdirectory(config)
add_subdirectory(runtime)
add_subdirectory(runtime/maintenance)
add_subdirectory(drivers/stores)
add_subdirectory(drivers/locks)
add_subdirectory(drivers/etcd)
add_subdirectory(drivers/redis)
add_subdirectory(drivers/zookeeper)
add_subdirectory(drivers/conformance)
add_subdirectory(adapters/http)
if(NEBIS_BUILD_GATEWAY)
    add_subdirectory(gateway)
endif()
add_subdirectory(faultproxy)

nebis_test(embedding_test SOURCES public/function_shapes_test.cpp public/building_blocks_test.cpp
           LINK Nebis::http Nebis::memory Nebis::sqlite prometheus-cpp::core LABELS unit)
nebis_test(crash_test_test SOURCES crash_test/crash_test_test.cpp LINK Nebis::http Nebis::sqlite nebis_test_http
           LABELS unit TIMEOUT 120)
