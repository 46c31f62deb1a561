// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json_writer.hpp"
#include "nebis/http.hpp"

#include <exception>
#include <string>
#include <utility>
#include <vector>

namespace nebis::dashboard {

/// An error response of the API.
struct Problem {
    int status = 400;
    std::string code;
    std::string detail;
    std::string hint = {};
    std::vector<Header> headers = {};
    base::JsonObject members = {};  ///< beside the standard ones

    static Problem from(const Error& error);
    std::string json() const;
    http::Reply reply() const;
};

/// Ends a request with a problem.
struct Refusal : std::exception {
    explicit Refusal(Problem with) : problem(std::move(with)) {}
    const char* what() const noexcept override { return problem.detail.c_str(); }

    Problem problem;
};

[[noreturn]] void refuse(int status, std::string code, std::string detail, std::string hint = {},
                         std::vector<Header> headers = {});

http::Reply json_reply(std::string body);

}  // namespace nebis::dashboard
