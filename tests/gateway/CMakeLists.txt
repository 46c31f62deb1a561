# Black-box tests of `nebis gateway`. To run one: tests/gateway/routes_test.py build/dev/bin/nebis [-k NAME]
if(TARGET nebis)
    foreach(topic IN ITEMS callers changes conformance headers limits load never_twice operation plugins proxy quick_start records replay routes tls)
        nebis_script_test(gateway.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    foreach(topic IN ITEMS binding default_route fields identity_providers outcomes own_logins receipts refusals rehearsal resolvers route_checks subscriptions webhooks)
        nebis_script_test(gateway.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    foreach(topic IN ITEMS tutorial webhook_sdks)
        nebis_script_test(gateway.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    foreach(topic IN ITEMS capacity incidents instances outages transparency)
        nebis_script_test(gateway.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    foreach(topic IN ITEMS deploy envoy memory)
        nebis_script_test(gateway.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    nebis_script_test(gateway.slow_clients
        COMMAND "${Nebis_SOURCE_DIR}/bench/gateway/slow-clients" $<TARGET_FILE:nebis> --only gateway --clients 400
                --set budget-millis=9s
        LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(gateway.unread_responses COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/unread_responses_test.py" $<TARGET_FILE:nebis>
                      LABELS integration long TIMEOUT 300 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(gateway.init
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres redis -- "${CMAKE_CURRENT_SOURCE_DIR}/init_test.py" $<TARGET_FILE:nebis>
        LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(gateway.deploy_long COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/deploy_test.py" $<TARGET_FILE:nebis>
                      LABELS integration long TIMEOUT 1800 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 RESTARTS=20)
    # These also need Chromium, Go, a JDK, nginx, PHP-FPM, zsh or fish.
    foreach(topic IN ITEMS browser clients guide key_tools php)
        nebis_script_test(gateway.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
endif()
