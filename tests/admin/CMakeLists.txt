# Black-box tests of the admin API and of deploy/. To run one: tests/admin/api_test.py build/dev/bin/nebis [-k NAME]
if(TARGET nebis)
    foreach(topic access api bulk_api deploy fleet spring_files)
        nebis_script_test(admin.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    foreach(topic backup configurations copy erase runbook server_errors)
        nebis_script_test(admin.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    nebis_script_test(admin.restore COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/restore_test.py" $<TARGET_FILE:nebis> Restores
                      LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    # The document stores and the workbooks rarely change. In `make test-all`, admin.bulk_api and admin.runbook settle from files.
    foreach(topic IN ITEMS mongodb workbooks)
        nebis_script_test(admin.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration TIMEOUT 600 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 LONG)
    endforeach()
    nebis_script_test(admin.restore_documents
        COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/restore_test.py" $<TARGET_FILE:nebis> RestoresOfDocumentStores
        LABELS integration TIMEOUT 600 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 LONG)
    nebis_script_test(admin.commands
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres redis -- "${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py"
                $<TARGET_FILE:nebis>
        LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(admin.helm
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres -- "${CMAKE_CURRENT_SOURCE_DIR}/helm_test.py" $<TARGET_FILE:nebis>
        LABELS integration
        ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(admin.secrets
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres -- "${CMAKE_CURRENT_SOURCE_DIR}/secrets_test.py" $<TARGET_FILE:nebis>
        LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()
nebis_test(bulk_test SOURCES bulk_test.cpp reconciliation_test.cpp balance_test.cpp server_errors_test.cpp
           LINK rapidcheck Nebis::starter Nebis::core LABELS integration)
nebis_script_test(bulk.new_seed COMMAND bulk_test LABELS integration LONG TIMEOUT 1800)  # RapidCheck draws one
nebis_script_test(admin.alerts COMMAND promtool test rules "${Nebis_SOURCE_DIR}/deploy/prometheus/alerts_test.yaml"
                  LABELS integration)
nebis_test(admin_test SOURCES admin_test.cpp details_test.cpp open_requests_test.cpp
           LINK Nebis::starter Nebis::sqlite Nebis::messaging Nebis::core LABELS integration)
if(TARGET nebis AND TARGET nebis_c)
    nebis_program(steps_checkout SOURCES checkout.cpp LINK Nebis::c GTest::gmock)
    nebis_script_test(admin.openapi COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/openapi_test.py" $<TARGET_FILE:nebis> NEEDS steps_checkout
                      LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(admin.steps COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/steps_test.py" $<TARGET_FILE:nebis> Steps
                      NEEDS steps_checkout LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    nebis_script_test(admin.steps_on_documents
        COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/steps_test.py" $<TARGET_FILE:nebis> StepsOnDocumentStores
        NEEDS steps_checkout LABELS integration TIMEOUT 600 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 LONG)
endif()
