nebis_program(example_05_steps SOURCES main.cpp LINK Nebis::starter Nebis::http)
nebis_script_test(example.05_steps
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/../expect" "${CMAKE_CURRENT_SOURCE_DIR}" $<TARGET_FILE:example_05_steps>
    LABELS integration)
