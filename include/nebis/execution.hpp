// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/standard.hpp"

#include <cstdint>
#include <stop_token>
#include <string>

namespace nebis {

namespace runtime {
struct ExecutionState;
}

/// Describes the current attempt to its handler.
///
/// **Threads**: safe.
/// **Lifetime**: a copyable handle. It may outlive the call, and then reports that the lease is lost.
class Execution {
public:
    explicit Execution(std::shared_ptr<runtime::ExecutionState> state) : state_(std::move(state)) {}

    /// The idempotency key as the client sent it or the generator made it. Never log it. In a step, it is the
    /// `provider_key`.
    const std::string& key() const noexcept;
    const std::string& operation() const noexcept;
    /// The record's primary key (column `trace_id`), made from the scope, the operation and the key.
    const std::string& trace_id() const noexcept;
    /// The 32 hex digits to send to another system as its idempotency key or reference. They stay the same until the
    /// request is known to have had no effect. A resolver gets them as `Record::provider_key`.
    /// Throws `IdempotentException` in an `atomic` handler whose key is its content; call the provider in a step.
    std::string provider_key() const;
    /// The attempt number on this record, starting at 1.
    std::uint32_t attempt() const noexcept;
    /// The record's version, which grows with every take-over. A resource that remembers the highest token it has seen
    /// can reject an older attempt. With `claim: inside` it is 0 until the record is inserted.
    std::uint64_t fencing_token() const noexcept;
    /// The random id of this attempt, as 32 hex digits.
    std::string owner() const;
    const std::string& request_id() const noexcept;
    /// In `hooked` mode, the coordinator's transaction id, which the handler passes to its branches. Otherwise empty.
    const std::string& transaction_id() const noexcept;
    /// The time after which `check()` fails unless the lease is renewed.
    std::chrono::steady_clock::time_point deadline() const noexcept;
    /// Requests a stop when the lease is lost. A lost lease is never regained.
    std::stop_token stop_token() const noexcept;
    /// True while the lease is certainly held. It is counted from when the last renewal was sent, less a safety margin.
    bool holds_lease() const noexcept;
    /// Throws `OutcomeUnknown` if the lease is lost. Call it before an effect that cannot be undone. Never waits.
    void check() const;

    const std::shared_ptr<runtime::ExecutionState>& state() const noexcept {
        return state_;
    }  ///< for transaction runners

private:
    std::shared_ptr<runtime::ExecutionState> state_;
};

}  // namespace nebis
