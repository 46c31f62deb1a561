# Each group ends with this search through the output of its tests.
nebis_program(nebis-find-secrets SOURCES search.cpp "${Nebis_SOURCE_DIR}/tests/support/planted.cpp")
target_include_directories(nebis-find-secrets PRIVATE "${Nebis_SOURCE_DIR}/tests")
# The search fails unless it finds the bait, so this test is in every group. The sanitizers' presets need its label.
nebis_script_test(secrets.bait COMMAND nebis-find-secrets --print-bait LABELS unit)

# What a refusal tells of the first request by the time that it takes.
nebis_test(guesses_test SOURCES guesses_servers_test.cpp
           LINK nebis_test_postgres nebis_test_mariadb nebis_test_redis nebis_faultproxy Nebis::core Nebis::memory Nebis::redis
                Nebis::redis_store
           LABELS integration)

# Secrets planted in requests and settings, and looked for in all that comes out.
if(NOT (TARGET nebis-order-service AND TARGET nebis))
    return()  # without programs nobody says anything
endif()
nebis_test(secrets_leak_test SOURCES planted_test.cpp "${Nebis_SOURCE_DIR}/tests/support/planted.cpp" behind.cpp
                   order_service_secrets_test.cpp program_secrets_test.cpp
           LINK nebis_source_dir nebis_order_launch nebis_test_http nebis_test_postgres nebis_test_mariadb
                nebis_test_redis Nebis::sqlite
           LABELS integration)
if(TARGET secrets_leak_test)
    target_compile_definitions(secrets_leak_test PRIVATE NEBIS_PROGRAM="$<TARGET_FILE:nebis>"
                                                         NEBIS_FIND_SECRETS="$<TARGET_FILE:nebis-find-secrets>")
    target_include_directories(secrets_leak_test PRIVATE "${Nebis_SOURCE_DIR}/tests" "${Nebis_SOURCE_DIR}/tests/unit/drivers/stores"
                               "${Nebis_SOURCE_DIR}/tests/integration/migrate" "${Nebis_SOURCE_DIR}/src")
    add_dependencies(secrets_leak_test nebis nebis-find-secrets nebis-order-service nebis-flaky-bank)
endif()
