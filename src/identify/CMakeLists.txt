nebis_core_part(identify
    SOURCES identify.cpp key_header.cpp noise.cpp noise_watch.cpp request.cpp token.cpp trace_id.cpp upgrade.cpp
            message_expiry.cpp message_ids.cpp
            body/body.cpp body/canonical.cpp body/content_encoding.cpp body/decimal.cpp body/json_pointer.cpp
            body/json_tape.cpp body/multipart.cpp body/packed_json.cpp body/xml.cpp
            expression/expression_lexer.cpp expression/expression_parser.cpp expression/key_expression.cpp
            expression/key_parts.cpp expression/key_rule_lint.cpp
            senders/field_roles.cpp senders/field_selection.cpp senders/hash_binding.cpp senders/response_binding.cpp
            senders/field_marks.cpp senders/spring_owner.cpp
    LINK OpenSSL::Crypto ZLIB::ZLIB EXPAT::EXPAT)
