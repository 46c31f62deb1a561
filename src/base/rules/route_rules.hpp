// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/fwd.hpp"

#include <cstdint>
#include <exception>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

/// What a route must know of its operation to apply its rules. Defined in runtime/engine/route_rules.cpp.
namespace nebis::base {

/// Tells the engine that the response of a request with steps reports a failure. The engine removes it.
inline constexpr std::string_view returned_failure_header = "Nebis-Returned-Failure";

/// True if neither the operation nor the request names a key, so that the request's content is used.
bool falls_back_to_content(const Operation& operation, const Request& request);

/// The digest of the request's canonical form without its noise, whatever `compare` says. Empty for an invalid body.
std::string content_digest(const Operation& operation, const Request& request);

/// True if no key is named in the operation's settings.
bool names_no_key(const Operation& operation);
/// True if an operation with this policy would take a request's content for its key, without a setting that says so.
bool leaves_key_unstated(const Engine& engine, const Policy& policy);
/// True if a route with this policy would replay a double click without a key, and nothing sets `duplicate-handler`.
bool should_wait_for_double_click(const Engine& engine, const Policy& policy);
/// Notes the request as its caller's latest, and returns its series; see base/rules/repeat_rules.hpp. It blocks.
Result<std::uint64_t> note_request(const Engine& engine, const Operation& operation, const Request& request);

/// Returns a function that is false once the operation can have no record of an earlier release. It does not keep the
/// engine alive.
std::function<bool()> watch_old_records(const Engine& engine, std::string operation);

/// True if a resolver decides the unknown outcomes of this operation, whose effects no transaction undoes.
bool asks_resolver(const Operation& operation);

/// Empty unless the operation's key is an expression.
std::string key_expression_of(const Operation& operation);
/// The names under `operations` in the configuration for which no operation is registered.
std::vector<std::string> unused_sections(const Engine& engine);

}  // namespace nebis::base
