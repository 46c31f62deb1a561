// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/detail/defaults.hpp"
#include "nebis/request.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

/// Sends the requests of `nebis conformance` and records the responses. rules.hpp judges them.
namespace nebis::gateway::conformance {

struct Target {
    std::string url;
    std::string ca_file = {};
    std::string key_header = nebis::detail::default_key_header;
    std::vector<Header> headers = {};
    std::string body = {};
    std::optional<std::string> other_body = {};    ///< valid too, but different
    std::optional<std::string> failing_body = {};  ///< makes the operation fail after it has started
    std::vector<Header> other_credential = {};     ///< these replace the `headers` of the same names
    bool prefer_quoted_keys = true;                ///< which form most requests use if the server accepts both
    std::chrono::seconds timeout{30};              ///< for each request
};

/// Parses "Name: value". **Errors**: `rejected_input` if it is malformed, or is a header that the probe sets itself.
Result<Header> parse_header(std::string_view line, std::string_view key_header);

/// One body sent three times: with a key, with a second key, and with the first key again.
struct Trial {
    std::string key, second_key;
    Response first = {}, second = {}, retry = {};
};

/// A request that differs from an earlier one with the same key.
struct Reuse {
    Response control;  ///< the different request with a new key, which shows whether it is valid
    Response reused = {}, reused_again = {};
};

/// A response with status 0 stands for none; its body says why.
struct Observations {
    Trial quoted, bare;
    Trial main;  ///< the one of those two whose form of key all other requests use
    Trial longest_key;
    std::optional<Trial> failing;
    std::optional<Reuse> other_body, other_credential;
    std::vector<Response> concurrent;  ///< of simultaneous requests with one key
    Response missing_key, malformed_key, overlong_key;
    std::optional<Response> after_401;  ///< with the key of a request that had no credentials and got 401
};

/// **Errors**: `unavailable` if the server cannot be reached or limits the rate; `rejected_input` if it accepts the
/// first request with neither form of key.
Result<Observations> probe(const Target& target);

/// What stands for `{unique}` in the bodies that are sent with this key.
std::string unique_text(std::string_view key);

/// 2xx, or the 303 with which a form is answered.
bool succeeded(const Response& response) noexcept;
/// Compares the status, the body and `Location`. Other headers, such as `Date`, may change in a replay.
bool same_result(const Response& a, const Response& b);
/// The first value of that header; empty if there is none.
std::string header_of(const Response& response, std::string_view name);
/// The status and the start of the body, safe for a terminal.
std::string describe(const Response& response);

}  // namespace nebis::gateway::conformance
