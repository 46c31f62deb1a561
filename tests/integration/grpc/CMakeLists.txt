nebis_program(grpc_test_server SOURCES server.cpp LINK Nebis::grpc Nebis::starter)
nebis_protobuf(grpc_test_server bank.proto)

# The same server, from before some fields were added to its request.
file(READ bank.proto older_schema)
string(REGEX REPLACE "  [^\n]* (cents|signature|split|refund|client_request_time) = [0-9]+;\n" "" older_schema "${older_schema}")
file(CONFIGURE OUTPUT older/bank.proto CONTENT "${older_schema}" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS bank.proto)
nebis_program(grpc_older_server SOURCES server.cpp LINK Nebis::grpc Nebis::starter)
nebis_protobuf(grpc_older_server "${CMAKE_CURRENT_BINARY_DIR}/older/bank.proto")
add_dependencies(grpc_test_server grpc_older_server)

foreach(suite IN ITEMS Synchronous Callback Wrapping)
    # Debian's python3-grpcio is installed for this interpreter.
    nebis_script_test(grpc.${suite}
        COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/grpc_test.py" ${suite}
        ENVIRONMENT "SERVER=$<TARGET_FILE:grpc_test_server>" "OLDER_SERVER=$<TARGET_FILE:grpc_older_server>"
                    "PYTHONPATH=${CMAKE_CURRENT_BINARY_DIR}/grpc_test_server_proto:${Nebis_SOURCE_DIR}/tests/support"
        LABELS integration)
endforeach()
