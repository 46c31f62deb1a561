nebis_test(upgrade_test SOURCES upgrade_test.cpp LINK Nebis::core Nebis::sqlite Nebis::local nebis_source_dir LABELS integration)
