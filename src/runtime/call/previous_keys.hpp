// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/job.hpp"
#include "runtime/call/parts/answer_builder.hpp"
#include "runtime/call/parts/request_hasher.hpp"
#include "runtime/context/previous_key.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace nebis::runtime {

class ReservationSink {
public:
    /// Called once. Without a refusal the call may begin.
    virtual void on_keys_reserved(std::optional<Answer> refusal) = 0;

protected:
    ~ReservationSink() = default;
};

/// Keeps keys valid across an upgrade. A request may have had another key in an earlier release. Before it begins, it
/// reads that previous key. If it has a record there, the call continues under that key.
///
/// Reading is not enough while another call may begin under the previous key:
///
/// - in an earlier release of a C program, or on an instance with another `default-noise`
/// - just after that key's record has expired, because a concurrent retry may have read it in time
///
/// Then the request inserts a MARKED record there. The insert either finds the other call's record, or reserves the
/// key. The other call cannot read the mark's hash scheme, so it answers "try again later" and does not run.
///
/// A key under an earlier name of the operation is only read. A mark would block requests that still have that name.
class KeyReservation final : public JobSink, public std::enable_shared_from_this<KeyReservation> {
public:
    /// `sink` keeps `context`, `hash` and `answers` alive.
    KeyReservation(std::shared_ptr<ReservationSink> sink, CallContext& context, RequestHasher& hash,
                   const AnswerBuilder& answers, std::vector<PreviousKey> keys, bool blocking);

    /// Ends by calling the sink; if `blocking`, before it returns.
    void run();
    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override;

private:
    using Clock = CallContext::Clock;
    enum class Step : std::uint8_t { send, pause, suspended, proceed, refuse };

    template <class First>
    void advance(const First& first);
    bool may_reserve_next() const noexcept { return keys_[next_].name == nullptr && !keys_[next_].is_only_read; }
    bool reads_next() const noexcept {
        return !may_reserve_next() || !(always_reserves_ || has_just_expired_) || needs_whole_record_;
    }
    Step send();
    Step submit(const std::shared_ptr<StoreJob>& job);
    Step pause();
    Step evaluate(StoreJob& job, std::optional<Error> lost);
    Step evaluate(Result<BeginOutcome> outcome);
    Step evaluate(Result<FindOutcome> outcome);
    Step use_or_skip(const std::optional<Record>& record);
    Step adopt(const RequestHash& hash);
    Step failed(Error error);
    Step refuse(Error error);

    const std::shared_ptr<ReservationSink> sink_;
    CallContext& ctx_;
    RequestHasher& hash_;
    const AnswerBuilder& answers_;
    const std::vector<PreviousKey> keys_;
    const bool blocking_;
    const bool always_reserves_;
    bool has_just_expired_ = false;    ///< the record under the next key
    bool needs_whole_record_ = false;  ///< the mark has met a record, which a begin returns without its bodies
    std::size_t next_ = 0;
    const Shard* shard_;  ///< of `keys_[next_]`
    const StoreDeadline deadline_;
    std::optional<Error> error_;
};

}  // namespace nebis::runtime
