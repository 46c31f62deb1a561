set(compile ${CMAKE_CXX_COMPILER} -std=c++20 -fsyntax-only "-I${Nebis_SOURCE_DIR}/include"
            "${CMAKE_CURRENT_SOURCE_DIR}/codec.cpp")
nebis_script_test(compile.codec_is_found COMMAND ${compile} LABELS unit)
nebis_script_test(compile.no_codec_is_told_in_a_sentence COMMAND ${compile} -DNO_CODEC LABELS unit)
nebis_script_test(compile.no_json_is_told_in_a_sentence COMMAND ${compile} -DNO_JSON LABELS unit)
foreach(kind GENERIC MEMBER)
    string(TOLOWER ${kind} word)
    nebis_script_test(compile.a_${word}_callable_is_told_in_a_sentence COMMAND ${compile} -D${kind} LABELS unit)
    if(NEBIS_BUILD_TESTS)
        set_tests_properties(compile.a_${word}_callable_is_told_in_a_sentence PROPERTIES PASS_REGULAR_EXPRESSION
                             "error: [^\n]*nebis: cannot deduce the parameters of this callable")
    endif()
endforeach()
if(NEBIS_BUILD_TESTS)
    set_tests_properties(compile.no_codec_is_told_in_a_sentence PROPERTIES PASS_REGULAR_EXPRESSION
                         "error: [^\n]*nebis: no Codec for the return type of this function")
    set_tests_properties(compile.no_json_is_told_in_a_sentence PROPERTIES PASS_REGULAR_EXPRESSION
                         "error: [^\n]*nebis: an argument of this wrapped function cannot be written as JSON")
endif()

list(POP_BACK compile)
list(APPEND compile -std=gnu++20 "${CMAKE_CURRENT_SOURCE_DIR}/shapes.cpp")
nebis_script_test(compile.shapes_that_work_compile COMMAND ${compile} LABELS unit)
foreach(kind NESTED_ARGUMENT VIEW_IN_RESULT MEMBER_LEFT_OUT)
    string(TOLOWER "compile.${kind}_is_one_error" name)
    nebis_script_test(${name} COMMAND ${compile} -D${kind} LABELS unit)
    if(NEBIS_BUILD_TESTS)
        set_tests_properties(${name} PROPERTIES PASS_REGULAR_EXPRESSION "error: [^\n]*nebis: "
                                                FAIL_REGULAR_EXPRESSION "error: .*error: ")
    endif()
endforeach()

list(POP_BACK compile)
function(nebis_mistake_test name flag advice)
    nebis_script_test(compile.${name} COMMAND ${compile} ${flag} "${CMAKE_CURRENT_SOURCE_DIR}/mistakes.cpp"
                      LABELS unit)
    set_tests_properties(compile.${name} PROPERTIES PASS_REGULAR_EXPRESSION "error: [^\n]*nebis[^\n]*${advice}"
                                                    FAIL_REGULAR_EXPRESSION "error: .*error: ")
endfunction()
nebis_mistake_test(wrong_connection -DWRONG_CONNECTION "pqxx::work&")
nebis_mistake_test(coroutine -DCOROUTINE "nebis::later")
nebis_mistake_test(returned_error -DRETURNED_ERROR "nebis::fallible")
nebis_mistake_test(future -DFUTURE "returns a future")
nebis_mistake_test(path_in_result -DPATH_IN_RESULT "Codec")
nebis_mistake_test(callback -DCALLBACK "nebis::later")
nebis_mistake_test(literal_result -DLITERAL_RESULT "return std::string")
nebis_mistake_test(forgot_atomic -DFORGOT_ATOMIC "remove it, or pass nebis::sqlite::atomic")
nebis_mistake_test(cxx17 -std=c++17 "the C API")
list(APPEND compile "-I${Nebis_SOURCE_DIR}/adapters/http/include")
nebis_mistake_test(http_handler_without_reply -DHTTP_HANDLER_WITHOUT_REPLY "nebis::http::Reply")

nebis_script_test(compile.headers COMMAND "${Nebis_SOURCE_DIR}/tools/lint/headers" LABELS golden SERIAL)
