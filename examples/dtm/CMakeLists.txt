nebis_program(example_dtm SOURCES main.cpp LINK Nebis::http Nebis::starter)
nebis_script_test(example.dtm
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict dtm -- "${CMAKE_CURRENT_SOURCE_DIR}/../expect"
            "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/show" $<TARGET_FILE:example_dtm>
    LABELS integration)
