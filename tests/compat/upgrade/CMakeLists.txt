nebis_test(upgrade_test SOURCES upgrade_test.cpp LINK Nebis::core Nebis::sqlite Nebis::local nebis_source_dir LABELS integration)
nebis_program(send_requests SOURCES send_requests.cpp LINK Nebis::core Nebis::sqlite Nebis::local)
set_target_properties(send_requests PROPERTIES EXCLUDE_FROM_ALL ON)
