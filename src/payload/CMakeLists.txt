nebis_core_room(seal
    SOURCES aead.cpp key_ring.cpp
    LINK OpenSSL::Crypto
    ROOMS identify)
