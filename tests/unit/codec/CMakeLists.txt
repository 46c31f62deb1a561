nebis_test(codec_test SOURCES property_test.cpp described_test.cpp parameters_test.cpp
           LINK Nebis::core Nebis::memory rapidcheck LABELS unit)
set_target_properties(codec_test PROPERTIES UNITY_BUILD OFF)  # one batch would take over a minute after each edit
nebis_script_test(codec.new_seed COMMAND codec_test LABELS long)  # RapidCheck draws one
