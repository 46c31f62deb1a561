// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/branch.hpp"

namespace nebis::branch {

inline constexpr const char* key_header = "Branch-Key";

/// Returns the request that identifies a branch's records. Its key is `<transaction>/<branch>`, or
/// `<transaction>/=<value>/=…` with a business key.
/// **Errors**: `rejected_input` if the payload lacks a field of the business key.
Result<Request> request_for(const BranchCall& call, const std::vector<std::string>& business_key);

/// Returns a request for the same records, without the payload.
Request without_payload(const Request& request);

}  // namespace nebis::branch
