// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "protocol/step_rules.hpp"
#include "runtime/attempt/classify_exception.hpp"
#include "runtime/call/parts/call_context.hpp"

#include <exception>
#include <memory>
#include <utility>
#include <vector>

namespace nebis::runtime {

/// What the handler or the resolver of a call produced: the response for the caller, the response for the record, and
/// the exception, if any.
class AttemptResult {
public:
    /// What the record holds instead of a response that is too large for it.
    enum class Overflow : std::uint8_t { tombstone, spill_file, written_by_runner };

    explicit AttemptResult(CallContext& context) noexcept : ctx_(context) {}

    void set_handler_ran(bool ran) noexcept { handler_ran_ = ran; }
    void set_response(Response&& response) noexcept { response_ = std::move(response); }
    /// For a resolver's response. `binding` is that of the request which claimed the key.
    void set_resolved(Response&& response, std::vector<Header>&& binding) noexcept {
        response_ = std::move(response);
        claimed_binding_ = std::move(binding);
    }
    /// Classifies the exception of a handler that started at `started`, and returns the status for the record.
    RecordStatus set_exception(std::exception_ptr failure, CallContext::Clock::time_point started);
    /// The same for a request with steps. `failure` is null if the handler's response has been set.
    RecordStatus conclude_steps(std::exception_ptr failure, protocol::Rows rows = protocol::Rows::kept);
    /// After `conclude_steps`: says why the rows of the handler's value were not committed.
    void set_reason_to_withhold(const Error& reason);
    /// After `conclude_steps`: rows commit with the result, so no other content may take the key.
    void keep_key() noexcept;
    void forget_conclusion() noexcept;
    /// Keeps the key taken although the transaction was rolled back. `mark` is `Store::hold_mark`.
    void hold_key(std::string_view mark) noexcept { hold_mark_ = mark; }
    void set_committed(AtomicReport& report, CallContext::Clock::time_point started);
    /// Sets the exception for the caller when Nebis itself failed after the handler had started.
    void set_interrupted(std::exception_ptr failure) noexcept { failure_ = std::move(failure); }
    /// Determines `stored()`. Must follow each change of the response.
    void check_size(Overflow overflow);
    /// A driver that missed its deadline may still read the response, so it must not be moved from.
    void pin() noexcept { pinned_ = true; }

    bool handler_ran() const noexcept { return handler_ran_; }
    const Response& response() const noexcept { return response_; }
    Response take_response() { return pinned_ ? response_ : std::move(response_); }
    bool too_large() const noexcept { return too_large_; }
    const Response& stored() const noexcept { return replaced_ ? replacement_ : response_; }
    std::size_t stored_bytes() const noexcept { return stored_bytes_; }

    /// Whether the outcome of an `atomic` or `hooked` attempt is unknown, and no retry may take its record over.
    bool holds_key() const noexcept { return !hold_mark_.empty(); }
    /// The `outcome_ref` of such a record.
    std::string_view hold_mark() const noexcept { return hold_mark_; }

    /// The exception for the caller.
    const std::exception_ptr& failure() const noexcept { return failure_; }
    /// The exception for the log. Also set if a classifier decided that the handler succeeded.
    const std::exception_ptr& thrown() const noexcept { return thrown_; }
    RecordStatus thrown_as() const noexcept { return thrown_as_; }
    /// Whether the exception came from a protected call inside the handler.
    bool from_inner_call() const noexcept { return from_inner_call_; }
    /// Whether its steps have kept the handler's value or refusal from ending the request.
    bool overruled() const noexcept { return overruled_; }
    bool has_reason_to_withhold() const noexcept { return has_reason_to_withhold_; }

private:
    RecordStatus set_classified(std::exception_ptr failure, Classification classified) noexcept;
    void hold_hooked_key() noexcept;
    void leave_out_credentials() noexcept;
    /// Returns whether the response has a secret that may not be stored.
    bool leave_out_secrets() noexcept;
    bool bind(Response& response) const noexcept;
    Response spill();

    CallContext& ctx_;
    Response response_;
    Response replacement_;  ///< the response without its credentials, a tombstone, or a reference to a spill file
    std::vector<Header> claimed_binding_;
    std::string_view hold_mark_;
    std::unique_ptr<const std::string> hooked_mark_;  ///< `hold_mark_` may point into it
    std::exception_ptr failure_;
    std::exception_ptr thrown_;
    std::size_t stored_bytes_ = 0;
    RecordStatus thrown_as_ = RecordStatus::fail;
    bool handler_ran_ = false;
    bool too_large_ = false;
    bool replaced_ = false;  ///< the record holds `replacement_`
    bool overruled_ = false;
    bool has_reason_to_withhold_ = false;
    bool pinned_ = false;
    bool from_inner_call_ = false;
};

}  // namespace nebis::runtime
