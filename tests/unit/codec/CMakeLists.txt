nebis_test(codec_test SOURCES property_test.cpp described_test.cpp parameters_test.cpp
           LINK Nebis::core Nebis::memory rapidcheck LABELS unit)
