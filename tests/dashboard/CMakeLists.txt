# The page in Chromium, served by the real program.
# To run one: tests/dashboard/actions_test.py build/dev/bin/nebis [-k NAME]
if(NEBIS_BUILD_DASHBOARD)
    foreach(topic actions incidents pages runbook)
        nebis_script_test(dashboard.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                          LABELS integration PROCESSORS 2 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
    endforeach()
    if(TARGET nebis_c)
        foreach(topic steps problems)
            nebis_script_test(dashboard.${topic} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${topic}_test.py" $<TARGET_FILE:nebis>
                              NEEDS steps_checkout LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
        endforeach()
    endif()
    nebis_script_test(docs.site COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/site_test.py" $<TARGET_FILE:nebis>
                      LABELS integration long TIMEOUT 900 SERIAL ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endif()
