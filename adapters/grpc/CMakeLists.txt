nebis_driver(transport_grpc EXPORT grpc
    SOURCES message_bytes.cpp method.cpp method_checks.cpp replies.cpp
    LINK gRPC::grpc++ protobuf::libprotobuf
    PACKAGES Protobuf "gRPC CONFIG")
target_include_directories(nebis_transport_grpc PRIVATE ../common)
