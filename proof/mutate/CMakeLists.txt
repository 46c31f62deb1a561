# Builds in a copy of its own, so it takes the whole machine for a while.
nebis_script_test(mutate.share COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/mutate" --share LABELS integration TIMEOUT 3600 SERIAL
                  LONG)
