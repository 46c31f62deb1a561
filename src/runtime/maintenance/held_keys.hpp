// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "runtime/backend/admin_client.hpp"

#include <chrono>
#include <optional>

/// An UNKNOWN record needs an operator only while it holds its key.
namespace nebis::runtime {

/// The settings with which a retry runs although the outcome is unknown.
struct UnknownTerms {
    bool retries = false;  ///< `on-unknown: retry`
    std::optional<std::chrono::milliseconds> retention = {};
};

/// Narrows the count of one operation's UNKNOWN records to those that hold their keys. It reads the records only if
/// the terms can release one. If they cannot be read, the count stays, so that an alert is not missed.
Backlog::Open count_held_keys(AdminClient& admin, const Backlog::Open& unknown, const UnknownTerms& terms);

}  // namespace nebis::runtime
