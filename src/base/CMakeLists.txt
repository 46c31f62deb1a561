add_subdirectory(platform)
nebis_core_part(base
    SOURCES digest.cpp failpoint.cpp fork.cpp handler_pool.cpp json_writer.cpp owner_id.cpp timer_queue.cpp
            input/header_text.cpp input/ip_address.cpp input/utf8.cpp
    LINK OpenSSL::Crypto)
target_include_directories(nebis_base SYSTEM PRIVATE ${NEBIS_UTFCPP_INCLUDE})
