// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/script.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

/// By default the server waits hours for an idle client, and an unreachable client would keep its row locks and named
/// locks that long. MySQL has no timeout for idle transactions, so a session shortens its `wait_timeout` while it holds
/// locks.
namespace nebis::mysql {

/// An assignment for SET, in seconds. Send it before taking any lock.
inline constexpr std::string_view while_holding = "wait_timeout=10";

/// An assignment for SET that changes nothing on a primary and fails on a read-only server, where `error_of` reports it
/// as "mysql-readonly". It also stops users who are exempt from `read_only`, and needs no extra statement.
inline constexpr std::string_view only_if_writable =
    "unique_checks=IF(CONCAT(@@global.read_only) IN ('0','OFF'),@@unique_checks,2)";

inline void write_writable_check(Script& script) { script.open("SET ").sql(only_if_writable).close(); }

inline void write_holding(Script& script) {
    script.open("SET ").sql(while_holding).sql(",").sql(only_if_writable).close();
}

inline void write_idle_timeout(Script& script, std::chrono::milliseconds longest) {
    const std::int64_t seconds = std::chrono::ceil<std::chrono::seconds>(longest).count();
    script.open("SET wait_timeout=").number(std::max<std::int64_t>(seconds, 1)).close();
}

inline void write_open(Script& script) {
    write_holding(script);
    script.statement("START TRANSACTION");
}

/// Follows the end of a transaction: releases all named locks and restores the idle timeout.
inline void write_release(Script& script) {
    script.statement("SET @released=RELEASE_ALL_LOCKS(),wait_timeout=DEFAULT");
}

inline void write_commit(Script& script) {
    script.statement("COMMIT");
    script.decided();
    write_release(script);
}

}  // namespace nebis::mysql
