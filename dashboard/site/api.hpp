// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/access.hpp"
#include "dashboard/site/input.hpp"
#include "nebis/admin.hpp"
#include "nebis/http.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace nebis::dashboard {

class BulkJobs;
class Uploads;

struct ApiCall {
    const Admin& admin;
    BulkJobs& jobs;
    Uploads& uploads;
    const Settings& settings;
    const Visitor& visitor;
    const Input& input;
    std::string client;   ///< the IP address; empty for the program's own code
    std::string_view id;  ///< of the record or job, as written in the path
    /// An outcome that the program's own code has encoded. It takes the place of the parameters that describe one.
    const Resolution* resolution = nullptr;
};

/// One route below /api/v1/. openapi.json describes each, and tests/admin/openapi_test.py compares the two.
struct ApiRoute {
    std::string_view method, path;
    std::vector<std::string_view> parameters;
    /// Returns the JSON of the response. **Errors**: throws `Refusal` or `IdempotentException`.
    std::string (*serve)(const ApiCall& call) = nullptr;
    bool for_operators = false;
};

const std::vector<ApiRoute>& api_routes();

}  // namespace nebis::dashboard
