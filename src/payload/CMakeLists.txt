nebis_core_part(payload
    SOURCES aead.cpp key_ring.cpp response_format.cpp sealed_gate.cpp sealed_store.cpp sealer.cpp record_details.cpp
            saved_request.cpp spill_files.cpp step_journal.cpp step_marks.cpp stored_json.cpp
            privacy/redaction.cpp privacy/secrets.cpp
    LINK OpenSSL::Crypto)
