// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/message.h>

#include <string>

namespace nebis::rpc::detail {

/// Writes the fields that are set as a JSON object, which the engine hashes and key rules read. Stored hashes depend on
/// this form, so it must not change.
///
/// Members have the names of the .proto file. Enums are numbers, bytes are base64url, and maps are objects. An `Any` is
/// unpacked if its type is linked in. Unknown fields are bytes under "@unknown". Protobuf's own JSON printer does not
/// serve here: it drops unknown fields and fails on an `Any` of an unknown type.
std::string fields_as_json(const google::protobuf::Message& message);

}  // namespace nebis::rpc::detail
