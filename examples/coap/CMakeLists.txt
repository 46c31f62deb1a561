nebis_program(example_coap SOURCES main.cpp LINK Nebis::coap Nebis::starter)
nebis_script_test(example.coap
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/../expect" "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/show"
            $<TARGET_FILE:example_coap>
    LABELS integration)
