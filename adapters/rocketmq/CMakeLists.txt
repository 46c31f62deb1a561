nebis_driver(transport_rocketmq EXPORT rocketmq
    SOURCES client.cpp dead_letters.cpp messages.cpp receivers.cpp source.cpp
    NEEDS messaging
    PRIVATE_LINK gRPC::grpc++ protobuf::libprotobuf OpenSSL::Crypto ZLIB::ZLIB
    PACKAGES Protobuf "gRPC CONFIG")
nebis_protobuf(nebis_transport_rocketmq rocketmq_wire.proto MESSAGES_ONLY)
