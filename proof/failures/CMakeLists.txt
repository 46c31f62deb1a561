# A program of its own: it replaces operator new.
nebis_test(nth_failure_test
    SOURCES nth_failure_test.cpp parts.cpp payments.cpp scarce_memory.cpp stage.cpp start_test.cpp straw_man_test.cpp till.cpp ways.cpp
            ways_test.cpp wire_memory_test.cpp
    LINK Nebis::core Nebis::memory Nebis::local nebis_strawman nebis_transport_http nebis_test_http
    LABELS unit)
if(TARGET nth_failure_test)
    target_include_directories(nth_failure_test PRIVATE "${Nebis_SOURCE_DIR}/tests" "${Nebis_SOURCE_DIR}/adapters/http")
    if(NEBIS_SANITIZE MATCHES "thread")
        # clang's runtime comes with an operator new that doesn't step back: the program takes the runtime without it.
        execute_process(COMMAND "${CMAKE_CXX_COMPILER}" -print-file-name=libclang_rt.tsan-x86_64.a
                        OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
        target_link_options(nth_failure_test PRIVATE -fno-sanitize-link-runtime "LINKER:--dynamic-list=${runtime}.syms")
        target_link_libraries(nth_failure_test PRIVATE "-Wl,--whole-archive ${runtime} -Wl,--no-whole-archive" m resolv)
    else()
        set_target_properties(nth_failure_test PROPERTIES ENABLE_EXPORTS ON)  # the places that it prints have names
    endif()
endif()
