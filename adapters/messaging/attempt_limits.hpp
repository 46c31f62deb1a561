// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging_settings.hpp"

namespace nebis::messaging {

/// A message whose record has this many attempts beyond `max-attempts` is taken to crash its consumers. The allowance
/// is for attempts that ended without a run of the handler.
inline constexpr std::uint32_t crash_allowance = 16;
/// The number of attempts without an end after which a message is parked as "poison".
inline constexpr std::uint32_t max_crashed_attempts = 5;
/// Nothing can succeed behind a bad message that blocks the only partition. So failures that do not count also have a
/// limit, which is this many times `max-attempts`.
inline constexpr std::uint32_t excused_failures_factor = 5;

/// Returns the settings under `brokers.<name>.retry`, which need no server.
RetryRules retry_rules_of(const Engine& engine, std::string_view name);

}  // namespace nebis::messaging
