// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <atomic>
#include <exception>
#include <memory>
#include <optional>

namespace nebis::runtime {

class Call;

/// The state that all copies of a Completion share. The first answer counts. If the last copy is destroyed without one,
/// the outcome is unknown, unless there is a transaction to roll back.
struct CompletionState {
    using Receiver = std::function<void(std::optional<Response>, std::exception_ptr)>;

    explicit CompletionState(std::shared_ptr<Call> of) : call(std::move(of)) {}
    /// Passes the result to `receiver` instead of a call.
    CompletionState(Receiver to, void* open_transaction) : receiver(std::move(to)), transaction(open_transaction) {}
    ~CompletionState();

    void end(std::optional<Response> response, std::exception_ptr failure);

    std::shared_ptr<Call> call;
    Receiver receiver;
    void* transaction = nullptr;
    std::atomic<bool> ended{false};
};

/// A failure for `Completion::fail` which says that the program's code was never started. It is not classified: the
/// claim is given back in every mode, and waiting duplicates begin again.
struct NeverStarted : std::exception {};

bool is_never_started(const std::exception_ptr& failure) noexcept;

}  // namespace nebis::runtime
