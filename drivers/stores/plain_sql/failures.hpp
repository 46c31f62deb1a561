// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dialect.hpp"

#include <stdexcept>
#include <type_traits>

/// Inside this store an error is thrown, which rolls its transaction back. `catching` turns it into a `Result`.
namespace nebis::plain_sql {

[[noreturn]] inline void fail(Error error) { throw IdempotentException(std::move(error)); }

template <class Work>
Result<std::invoke_result_t<Work>> catching(Work work) {
    try {
        if constexpr (std::is_void_v<std::invoke_result_t<Work>>) {
            work();
            return {};
        } else {
            return work();
        }
    } catch (const IdempotentException& failure) {
        return failure.error();
    } catch (const std::out_of_range&) {
        return Error(ErrorKind::internal, "a result from the database lacks a row or a column").with_code("sql-result");
    }
}

/// Returns `maybe_applied` unless the server is known to have refused the statement. No error contains a value.
Error error_of(const Dialect& dialect, const Failure& failure);
Error too_big(const Dialect& dialect);
Error locked_row(const Dialect& dialect);
Error unproven_commit(const Dialect& dialect);
Error unsynced_commit(const Dialect& dialect, const Failure& failure);
Error read_only_server(const Dialect& dialect);

/// Another transaction holds a lock.
bool is_locked(const Error& error) noexcept;
/// The transaction lost a race, and may succeed if it is repeated at once.
bool lost_race(const Error& error) noexcept;
bool is_too_big(const Error& error) noexcept;
/// Nothing was applied, and a part of the batch may succeed without the rest.
bool perhaps_one_row(const Error& error) noexcept;

}  // namespace nebis::plain_sql
