# The tests of these folders and programs get the label `parser`, by which the group asan runs them under AddressSanitizer.
set(NEBIS_LABELLED_PARSER tests/unit/identify tests/unit/codec tests/unit/config
    http_test http_wire_test redis_unit_test etcd_unit_test)

add_compile_options(${NEBIS_UNOPTIMIZED})

add_subdirectory(support)
add_subdirectory(servers)
add_subdirectory(unit)
add_subdirectory(integration)
add_subdirectory(dashboard)
add_subdirectory(gateway)
add_subdirectory(bindings)
add_subdirectory(receipts)
add_subdirectory(admin)
add_subdirectory(messaging)
add_subdirectory(c_api)
add_subdirectory(libraries)
add_subdirectory(platform_layer)
add_subdirectory(race)
add_subdirectory(regress)
add_subdirectory(golden)
add_subdirectory(compile)
add_subdirectory(consume)
add_subdirectory(spring)
add_subdirectory(packaging)
add_subdirectory(compat)
add_subdirectory(tooling)
add_subdirectory(tidy)

# These two files also belong to large programs, which the group asan does not build.
if(NEBIS_SANITIZE MATCHES "address")
    nebis_test(stored_results_test SOURCES unit/public/codec_test.cpp unit/payload/response_format_test.cpp
               LINK Nebis::core Nebis::memory Nebis::local LABELS parser TOGETHER)
    target_include_directories(stored_results_test PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
    nebis_compile_alone(unit/payload/response_format_test.cpp)
endif()
