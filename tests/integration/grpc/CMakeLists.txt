nebis_program(grpc_test_server SOURCES server.cpp LINK Nebis::grpc Nebis::starter)
nebis_protobuf(grpc_test_server bank.proto)
foreach(suite IN ITEMS Synchronous Callback Wrapping)
    # Debian's python3-grpcio is installed for this interpreter.
    nebis_script_test(grpc.${suite}
        COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/grpc_test.py" ${suite}
        ENVIRONMENT "SERVER=$<TARGET_FILE:grpc_test_server>"
                    "PYTHONPATH=${CMAKE_CURRENT_BINARY_DIR}/grpc_test_server_proto:${Nebis_SOURCE_DIR}/tests/support"
        LABELS integration TIMEOUT 240)
endforeach()
