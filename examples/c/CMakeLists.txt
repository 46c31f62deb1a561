nebis_script_test(example.c COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check" $<TARGET_FILE_DIR:nebis_c> LABELS integration)
