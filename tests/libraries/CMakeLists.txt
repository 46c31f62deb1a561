if(NOT NEBIS_HAS_LIBRARIES)
    return()
endif()

nebis_test(library_values_test SOURCES values_test.cpp LINK Nebis::memory gRPC::grpc++ protobuf::libprotobuf absl::statusor
           LABELS integration TOGETHER)

nebis_trixie_library(newer_httplib_and_pqxx cpp-httplib pqxx)
target_compile_options(newer_httplib_and_pqxx INTERFACE ${httplib_CFLAGS_OTHER})
set(common Nebis::starter Nebis::http soci_core soci_mysql soci_postgresql PostgreSQL::PostgreSQL)
nebis_program(httplib_server SOURCES httplib_server.cpp LINK ${common} PkgConfig::httplib PkgConfig::pqxx)
nebis_program(newer_httplib_server SOURCES httplib_server.cpp LINK ${common} newer_httplib_and_pqxx)
nebis_program(drogon_server SOURCES drogon_server.cpp LINK Nebis::starter Nebis::http Drogon::Drogon PostgreSQL::PostgreSQL)
set_target_properties(library_values_test httplib_server newer_httplib_server drogon_server
                      PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)

nebis_script_test(libraries.servers
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres mariadb --
            "${CMAKE_CURRENT_SOURCE_DIR}/servers_test.py" $<TARGET_FILE_DIR:nebis>
    NEEDS httplib_server newer_httplib_server drogon_server LABELS integration)
