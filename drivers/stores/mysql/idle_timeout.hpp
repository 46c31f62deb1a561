// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/script.hpp"

#include <string_view>

/// A client that is cut off must not hold its rows and named locks for the hours in which the server waits for an idle
/// one. MySQL knows no bound for idle transactions, so the session's own is short for as long as it holds something.
namespace nebis::mysql {

/// An assignment for SET, before anything is locked. Seconds.
inline constexpr std::string_view while_holding = "wait_timeout=10";

/// An assignment for SET that changes nothing on a primary and fails on a read-only server, where `error_of` reports it
/// as "mysql-readonly". It stops open connections of users whom `read_only` does not bind, without a statement of its
/// own.
inline constexpr std::string_view only_if_writable =
    "unique_checks=IF(CONCAT(@@global.read_only) IN ('0','OFF'),@@unique_checks,2)";

inline void write_writable_check(Script& script) { script.open("SET ").sql(only_if_writable).close(); }

inline void write_holding(Script& script) {
    script.open("SET ").sql(while_holding).sql(",").sql(only_if_writable).close();
}

inline void write_open(Script& script) {
    write_holding(script);
    script.statement("START TRANSACTION");
}

/// Behind the end of a transaction: all named locks go, and the session may lie idle.
inline void write_release(Script& script) {
    script.statement("SET @released=RELEASE_ALL_LOCKS(),wait_timeout=DEFAULT");
}

inline void write_commit(Script& script) {
    script.statement("COMMIT");
    script.decided();
    write_release(script);
}

}  // namespace nebis::mysql
