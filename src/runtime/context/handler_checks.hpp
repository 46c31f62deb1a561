// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "identify/identify.hpp"
#include "nebis/engine.hpp"
#include "runtime/context/shard_map.hpp"

#include <optional>
#include <vector>

/// Checks that an operation and its handler match.
namespace nebis::runtime {

/// What is known of an operation's handler when the operation is registered.
struct HandlerInfo {
    const TransactionRunner* runner = nullptr;  ///< set if the handler is bound to a database
    const ArgNames* arguments = nullptr;        ///< of a wrapped function; null if the handler takes a Request
    bool checks_names = true;  ///< false for the C API, where each request says whether it has arguments
};

/// An atomic operation needs a handler that is bound to the database of its records, and a request with steps may have
/// one. Other operations need an unbound one.
std::optional<Error> check_runner(const config::Settings& all, const config::OperationSettings& operation,
                                  const std::vector<Shard>& shards, const TransactionRunner* runner);

/// Reports an unknown `#name` in the key expression, with the expression's source location.
std::optional<Error> check_key_names(const config::Settings& all, const Policy& policy,
                                     const identify::Identifier& identifier, const ArgNames* arguments);

}  // namespace nebis::runtime
