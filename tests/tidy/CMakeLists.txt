# clang-tidy, in parts that each fit into a group. It skips the batches that have not changed since they were found clean.
if(NOT NEBIS_SANITIZE)
    set(engine include src)
    set(drivers drivers adapters bindings)
    set(programs apps gateway dashboard examples bench tools cmake)
    set(tests tests proof)
    foreach(part IN ITEMS engine drivers programs tests)
        list(TRANSFORM ${part} PREPEND "${Nebis_SOURCE_DIR}/")
        # Huge pages save clang-tidy a tenth of its time.
        nebis_script_test(tidy.${part} COMMAND "${Nebis_SOURCE_DIR}/tools/lint/tidy" ${${part}} LABELS golden SERIAL
                          ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
    endforeach()
endif()
