nebis_program(example_grpc SOURCES main.cpp LINK Nebis::grpc Nebis::starter)
nebis_protobuf(example_grpc shop.proto)
nebis_script_test(example.grpc
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/../expect" "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/show"
            $<TARGET_FILE:example_grpc>
    LABELS integration)
