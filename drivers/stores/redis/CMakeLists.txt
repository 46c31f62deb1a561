foreach(script IN ITEMS layout common begin_one begin finish_one finish renew find due lapse clean purge open count rule now probe settings)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS lua/${script}.lua)
    file(READ lua/${script}.lua NEBIS_REDIS_${script})
endforeach()
foreach(script IN ITEMS records search byte_order documents transfer)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS lua/admin/${script}.lua)
    file(READ lua/admin/${script}.lua NEBIS_REDIS_${script})
endforeach()
configure_file(scripts.cpp.in scripts.cpp @ONLY)

nebis_driver(store_redis EXPORT redis_store REGISTERS redis::add_store_to
    SOURCES script_replies.cpp round_trip.cpp batches.cpp script_calls.cpp backlog.cpp names.cpp retention.cpp row.cpp session.cpp settings.cpp store.cpp maintenance.cpp "${CMAKE_CURRENT_BINARY_DIR}/scripts.cpp"
            admin/admin_session.cpp admin/documents.cpp admin/record_lists.cpp admin/transfer.cpp
    NEEDS redis_client)
