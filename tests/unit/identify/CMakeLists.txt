nebis_test(identify_test
    SOURCES ../base/host_port_test.cpp
            body_test.cpp canonical_test.cpp decimal_test.cpp folded_json_test.cpp ../base/digest_test.cpp expression_parser_test.cpp identify_test.cpp
            key_expression_test.cpp key_parts_test.cpp key_rule_test.cpp noise_test.cpp ../base/per_thread_test.cpp request_test.cpp structured_field_rules_test.cpp structured_field_test.cpp
            token_test.cpp trace_id_test.cpp ../public/words_test.cpp real_bodies_test.cpp senders_test.cpp
    LINK Nebis::core
    LABELS unit)
nebis_compile_alone(key_rule_test.cpp)
