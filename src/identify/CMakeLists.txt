nebis_core_room(identify
    SOURCES body.cpp canonical.cpp decimal.cpp digest.cpp expression_lexer.cpp expression_parser.cpp identify.cpp json_tape.cpp
            key_expression.cpp key_parts.cpp key_rule_lint.cpp noise.cpp pointer.cpp request.cpp structured_field.cpp
            token.cpp trace_id.cpp words.cpp content_encoding.cpp multipart.cpp noise_watch.cpp upgrade.cpp xml.cpp
    LINK OpenSSL::Crypto ZLIB::ZLIB EXPAT::EXPAT)
