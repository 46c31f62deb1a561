nebis_script_test(tooling.deps COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/deps_test.py" LABELS integration)
nebis_script_test(tooling.configure COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/configure_test.py" LABELS integration)
nebis_script_test(tooling.ci COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/ci_test.py" LABELS integration)
nebis_script_test(tooling.groups COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/groups_test.py" LABELS integration)
nebis_script_test(tooling.precompiled COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/precompiled_test.py" LABELS integration)
nebis_script_test(tooling.lint COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py" LABELS integration)
nebis_script_test(tooling.version COMMAND "${Nebis_SOURCE_DIR}/tools/set-version" LABELS integration)
nebis_script_test(tooling.shuffled COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/shuffled_test.py" LABELS integration)
nebis_script_test(tooling.workflows COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/workflows_test.py" LABELS integration)

nebis_script_test(tooling.bench_guards COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/bench_guards_test.py" LABELS integration LONG)

# The benchmark harness with made-up figures: a missed bound fails a run, a missed aim does not.
if(NEBIS_BUILD_BENCH)
    nebis_program(bench_verdicts SOURCES bench_verdicts.cpp LINK nebis_bench_harness)
    nebis_script_test(tooling.bench_verdicts
        COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/bench_verdicts_test" $<TARGET_FILE:bench_verdicts> LABELS integration LONG)
    if(TARGET nebis AND TARGET nebis_gateway)
        nebis_script_test(tooling.bench_gateway COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/bench_gateway_test.py"
                          $<TARGET_FILE:nebis> LABELS integration TIMEOUT 180 PROCESSORS 2 LONG)
    endif()
endif()
