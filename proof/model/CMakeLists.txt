nebis_script_test(model.names COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/names" LABELS golden)
# A share of `make model`.
nebis_script_test(model.quick COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check" --share LABELS integration)
