// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>

namespace nebis::rpc::detail {

/// Checks a method and its policy against the .proto file, and returns its name as "package.Service/Method".
/// **Errors**: throws `IdempotentException` (`misconfigured`).
std::string checked_method(std::string_view name, const google::protobuf::Descriptor& request,
                           const google::protobuf::Descriptor& reply, const Policy& policy);

}  // namespace nebis::rpc::detail
