nebis_test(config_test
    SOURCES bad_file_test.cpp bad_value_test.cpp choice_test.cpp contradiction_test.cpp cron_test.cpp
            removed_settings_test.cpp time_zone_test.cpp
            layers_test.cpp load_test.cpp names_test.cpp spellings_test.cpp table_test.cpp url_test.cpp
    LINK Nebis::core
    LABELS unit)
nebis_test(configuration_test SOURCES configuration_test.cpp LINK Nebis::memory Nebis::local LABELS unit TOGETHER)
