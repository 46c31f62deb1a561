nebis_script_test(servers.tool COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/tool_test" "${Nebis_SOURCE_DIR}/tools/servers"
    LABELS integration)
nebis_test(servers_test SOURCES servers_test.cpp LINK nebis_test_servers LABELS integration)
nebis_script_test(servers.data_folder COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/data_folder_test.py" LABELS integration)
nebis_script_test(servers.start_limit COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/start_limit_test.py" LABELS integration)
nebis_script_test(servers.strict COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/strict_test.py" LABELS integration)
