// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/standard.hpp"

#include <cstdint>
#include <exception>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace nebis {

/// Errors are grouped by what the caller should do. A result such as "in progress" is an outcome, not an error; see
/// answer.hpp.
enum class ErrorKind : std::uint8_t {
    unavailable,     ///< not applied: a backend is down or too slow. Retry later.
    overloaded,      ///< not applied: a limit was reached. Retry later, at a lower rate.
    maybe_applied,   ///< the write may have happened. Read the record and compare its owner first.
    rejected_input,  ///< the request is invalid. Retrying does not help.
    misconfigured,   ///< the settings, schema or set-up are wrong. An operator must act.
    unsupported,     ///< this driver or component cannot do that.
    corrupt,         ///< stored data is damaged. The request is not executed.
    internal,        ///< a bug in Nebis. Please report it.
};

/// The stable name of a kind, such as "unavailable". Used in metrics, logs and problem types.
std::string_view to_string(ErrorKind kind) noexcept;

/// An error: its kind, a message, details from the component that failed, and a hint that names the remedy.
///
/// `message` and `hint` are safe to log and to show. `detail` may hold a server's or library's own text: log it, but do
/// not show it to callers. None of them contains a raw idempotency key, a token or a body.
class [[nodiscard]] Error {
public:
    Error(ErrorKind kind, std::string message, std::string detail = {}, std::string hint = {})
        : kind_(kind), message_(std::move(message)), detail_(std::move(detail)), hint_(std::move(hint)) {}

    ErrorKind kind() const noexcept { return kind_; }
    const std::string& message() const noexcept { return message_; }
    const std::string& detail() const noexcept { return detail_; }
    const std::string& hint() const noexcept { return hint_; }
    /// A stable identifier such as "key-missing" or "token-expired"; empty if the error has none.
    const std::string& code() const noexcept { return code_; }

    Error&& with_code(std::string code) && {
        code_ = std::move(code);
        return std::move(*this);
    }
    Error&& with_hint(std::string hint) && {
        hint_ = std::move(hint);
        return std::move(*this);
    }

    /// Returns "message: detail (hint)", for logs and terminals.
    std::string text() const;

private:
    ErrorKind kind_;
    std::string message_;
    std::string detail_;
    std::string hint_;
    std::string code_;
};

/// Thrown by wrapped functions for every error that has no more specific type below.
class IdempotentException : public std::runtime_error {
public:
    explicit IdempotentException(Error error) : std::runtime_error(error.text()), error_(std::move(error)) {}
    const Error& error() const noexcept { return error_; }

private:
    Error error_;
};

/// A value or an `Error`. On an error, `value()` throws `IdempotentException`, and `*` and `->` are undefined.
template <class T>
class [[nodiscard]] Result {
public:
    using value_type = T;

    Result(T value) : has_value_(true) { std::construct_at(&value_, std::move(value)); }  // NOLINT: implicit on purpose
    Result(Error error) : has_value_(false) {
        std::construct_at(&error_, std::move(error));
    }  // NOLINT: implicit on purpose
    Result(const Result& other) requires std::is_copy_constructible_v<T> : has_value_(other.has_value_) {
        if (has_value_)
            std::construct_at(&value_, other.value_);
        else
            std::construct_at(&error_, other.error_);
    }
    Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) : has_value_(other.has_value_) {
        if (has_value_)
            std::construct_at(&value_, std::move(other.value_));
        else
            std::construct_at(&error_, std::move(other.error_));
    }
    /// Requires a move that cannot throw, because the old content is destroyed first.
    Result& operator=(Result other) noexcept requires std::is_nothrow_move_constructible_v<T> {
        std::destroy_at(this);
        return *std::construct_at(this, std::move(other));
    }
    ~Result() {
        if (has_value_)
            std::destroy_at(&value_);
        else
            std::destroy_at(&error_);
    }

    bool has_value() const noexcept { return has_value_; }
    explicit operator bool() const noexcept { return has_value_; }

    T& value() & { return check(), value_; }
    const T& value() const& { return check(), value_; }
    T&& value() && { return check(), std::move(value_); }

    T& operator*() & noexcept { return value_; }
    const T& operator*() const& noexcept { return value_; }
    T&& operator*() && noexcept { return std::move(value_); }
    T* operator->() noexcept { return &value_; }
    const T* operator->() const noexcept { return &value_; }

    const Error& error() const& noexcept { return error_; }
    Error&& error() && noexcept { return std::move(error_); }

private:
    void check() const {
        if (!has_value_) throw IdempotentException(error_);
    }
    bool has_value_;
    union {
        T value_;
        Error error_;
    };
};

template <>
class [[nodiscard]] Result<void> {
public:
    using value_type = void;

    Result() noexcept {}  // with `= default`, each `return {}` would zero the storage of the Error
    Result(Error error) : error_(std::move(error)) {}  // NOLINT: implicit on purpose

    bool has_value() const noexcept { return !error_; }
    explicit operator bool() const noexcept { return has_value(); }
    void value() const {
        if (error_) throw IdempotentException(*error_);
    }
    const Error& error() const& noexcept { return *error_; }
    Error&& error() && noexcept { return std::move(*error_); }

private:
    std::optional<Error> error_;
};

// ---- exceptions with which a handler reports its outcome

/// The effect did not happen and cannot happen later. The record becomes FAIL, and the key may run again immediately.
class NotExecuted : public std::runtime_error {
public:
    explicit NotExecuted(const std::string& why) : std::runtime_error(why) {}
};

/// A final business refusal, such as an insufficient balance. The record becomes REJECTED, and every duplicate gets the
/// same refusal. Adapters respond with the HTTP status `status`.
class Rejected : public std::runtime_error {
public:
    explicit Rejected(const std::string& why, int status = 422) : std::runtime_error(why), status_(status) {}
    int status() const noexcept { return status_; }

private:
    int status_;
};

/// The effect may have happened, for example after a timeout. The record becomes UNKNOWN, and `on-unknown` decides what
/// follows. A wrapped function also throws it to a duplicate of such a request.
///
/// In an `atomic` or `hooked` handler, the writes are rolled back and the key is held, also against a waiting
/// duplicate. But the request can still run again in these cases, which a step avoids:
/// - The process dies, or another attempt takes its expired lease over, before the record is stored.
/// - With `claim: inside`, the transaction has already ended, or belongs to Spring or a C program. Nebis then claims
///   the key again after the rollback. It logs a warning if a duplicate gets there first, or if the store is
///   unavailable for `budget-millis`.
/// - Your own `TransactionRunner` uses a store without `Store::hold_mark`. All SQL stores have one.
class OutcomeUnknown : public std::runtime_error {
public:
    /// Who resolves the doubt in `hooked` mode. Other modes ignore it.
    enum class Until : std::uint8_t {
        settled,  ///< the effect may be outside the transaction, so a rollback does not free the key
        decided,  ///< the coordinator's decision is the outcome
    };

    explicit OutcomeUnknown(const std::string& why, Until until = Until::settled)
        : std::runtime_error(why), until_(until) {}
    Until until() const noexcept { return until_; }

private:
    Until until_;
};

/// Thrown to a duplicate whose first attempt is in progress, or that repeats a request in `mark` mode. If a handler
/// throws it, the request is declined for now and the record becomes FAIL.
class RepeatSubmitException : public std::runtime_error {
public:
    explicit RepeatSubmitException(const std::string& why, std::int64_t retry_after_millis = 0)
        : std::runtime_error(why), retry_after_millis_(retry_after_millis) {}
    /// The suggested delay before a retry; 0 if unknown.
    std::int64_t retry_after_millis() const noexcept { return retry_after_millis_; }

private:
    std::int64_t retry_after_millis_;
};

}  // namespace nebis
