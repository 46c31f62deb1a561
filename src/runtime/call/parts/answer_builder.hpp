// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/attempt_result.hpp"
#include "runtime/call/parts/quota_ticket.hpp"

#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace nebis::runtime {

/// The answer when memory or threads have run out. Building it allocates nothing.
Answer out_of_resources_answer(const EngineContext& engine, const std::exception& fault, bool handler_ran);

/// Collects what a call learns from the store and the gate, builds the call's answer from it, and caches the result.
class AnswerBuilder {
public:
    AnswerBuilder(const CallContext& context, AttemptResult& result, const QuotaTicket& quota) noexcept
        : ctx_(context), result_(result), quota_(quota) {}

    /// The record as last read, at the store's time `now`.
    void set_record(Record&& record, StoreMillis now) {
        if (!record_) record_ = std::make_unique<Record>();
        *record_ = std::move(record);
        record_read_at_ = now;
    }
    void set_gate_result(CachedResult&& result) { cached_ = std::make_shared<const CachedResult>(std::move(result)); }
    /// The latest error. It is logged, and returned if the call ends as unavailable.
    void set_error(Error error) { error_ = std::move(error); }
    void note_store_failure() noexcept { store_failed_ = true; }

    /// Null until a record has been read.
    const Record* record() const noexcept { return record_.get(); }
    Record record_or_empty() const { return record_ ? *record_ : Record{}; }
    Owner record_owner() const noexcept { return record_ ? record_->owner : Owner{}; }
    const std::optional<Error>& error() const noexcept { return error_; }
    bool store_failed() const noexcept { return store_failed_; }

    /// The answer for the machine's verdict. May move the response out of the AttemptResult.
    Answer build(const protocol::Action& action);
    /// Call it for the answer of an attempt that leaves its record UNKNOWN.
    void note_open_request(Answer& answer) const noexcept;
    /// An answer with only the outcome, its message and the request id.
    Answer basic(Outcome outcome) const;
    Answer refused(Error error, Outcome outcome = Outcome::refused) const;
    /// For a joiner that knows that an attempt is running.
    Answer joiner_in_progress() const;
    /// For a joiner whose leader has no reply from the store, or only one that may be outdated.
    Answer joiner_unavailable() const;
    Response missing_response(const Record& record) const;
    /// `duplicate-handler: return`: gives a refused duplicate the ResponseProducer's response.
    void produce_response(Answer& answer) const;

    /// Returns `make()`, or the out-of-resources answer if that throws.
    template <class Make>
    Answer or_fallback(const Make& make) const {
        try {
            return make();
        } catch (const std::exception& fault) {
            return out_of_resources_answer(*ctx_.engine, fault, result_.handler_ran());
        }
    }

    /// Keeps a finished result for the local cache and the gate, if memory allows. Must precede `build`.
    void cache(const protocol::Action& action, const RequestHash& hash);
    /// Adds the kept result to the request that releases the lock.
    void attach_result(LeaveRequest& request) const noexcept;

private:
    std::string message_for(Outcome outcome) const;
    std::chrono::milliseconds retry_after(std::int64_t millis = 0) const;
    void set_fresh(Answer& answer, const protocol::Action& action);
    void set_unavailable(Answer& answer, const protocol::Action& action) const;
    void cache_or_throw(const protocol::Action& action, const RequestHash& hash);

    const CallContext& ctx_;
    AttemptResult& result_;
    const QuotaTicket& quota_;
    std::unique_ptr<Record> record_;  ///< not inline, because a new request has none
    StoreMillis record_read_at_ = 0;
    std::shared_ptr<const CachedResult> cached_;
    std::chrono::milliseconds gate_ttl_{0};
    std::optional<Error> error_;
    bool store_failed_ = false;
};

}  // namespace nebis::runtime
