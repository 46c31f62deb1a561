// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "identify/identify.hpp"
#include "nebis/engine.hpp"
#include "runtime/context/shard_map.hpp"

#include <optional>
#include <vector>

/// Whether an operation and what it runs fit together.
namespace nebis::runtime {

/// What is known of an operation's handler when the operation is registered.
struct HandlerInfo {
    const TransactionRunner* runner = nullptr;  ///< of a handler that is bound to a database
    const ArgNames* arguments = nullptr;        ///< of a wrapped callable; null: the handler takes the request
};

/// An atomic operation needs a handler bound to the database of its records, every other one a handler that isn't.
std::optional<Error> check_runner(const config::Settings& all, const config::OperationSettings& operation,
                                  const std::vector<Shard>& places, const TransactionRunner* runner);

/// S3: a name after '#' in the key expression that no request has, told with the place where the expression stands.
std::optional<Error> check_key_names(const config::Settings& all, const Policy& policy,
                                     const identify::Identifier& identifier, const ArgNames* arguments);

}  // namespace nebis::runtime
