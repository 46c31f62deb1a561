# One set of black-box cases for every HTTP entry point. The classes SendersTest in bindings/java run it for Spring.
nebis_test(library_senders_test SOURCES library_senders_test.cpp LINK Nebis::http Nebis::memory nebis_source_dir
           LABELS integration)
if(TARGET nebis)
    nebis_script_test(gateway.senders COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/gateway_senders_test.py" $<TARGET_FILE:nebis>
                      LABELS integration
                      ENVIRONMENT PYTHONDONTWRITEBYTECODE=1 "PYTHONPATH=${Nebis_SOURCE_DIR}/tests/gateway")
endif()
