nebis_test(store_conformance_test SOURCES store_conformance.cpp LINK Nebis::conformance Nebis::memory Nebis::sqlite LABELS unit)
nebis_test(admin_store_test SOURCES admin_store_test.cpp LINK nebis_source_dir Nebis::memory Nebis::sqlite LABELS unit)
nebis_test(sqlite_store_test SOURCES fakes_test.cpp ../../payload/response_format_test.cpp sqlite_atomic_test.cpp sqlite_commit_test.cpp sqlite_configured_test.cpp sqlite_places_test.cpp
                   sqlite_schema_test.cpp sqlite_wrapped_test.cpp
           LINK nebis_source_dir Nebis::memory Nebis::sqlite Nebis::local LABELS unit)
nebis_test(sqlite_faults_test SOURCES fault_vfs.cpp sqlite_faults_test.cpp LINK Nebis::sqlite LABELS unit)

nebis_program(sqlite_helper SOURCES sqlite_helper.cpp LINK Nebis::sqlite)
nebis_test(sqlite_processes_test SOURCES sqlite_processes_test.cpp LINK Nebis::sqlite LABELS race kill)
target_compile_definitions(sqlite_processes_test PRIVATE NEBIS_SQLITE_HELPER="$<TARGET_FILE:sqlite_helper>")
add_dependencies(sqlite_processes_test sqlite_helper)

nebis_test(sqlite_atomic_race_test SOURCES sqlite_atomic_race_test.cpp LINK Nebis::core Nebis::sqlite LABELS race)

nebis_test(sqlite_setups_test SOURCES sqlite_setups_test.cpp LINK Nebis::core Nebis::sqlite LABELS unit)
target_include_directories(sqlite_setups_test PRIVATE "${Nebis_SOURCE_DIR}")
