// SPDX-License-Identifier: Apache-2.0
// Keys across an upgrade. Release 0.1.0 gives some requests another key than this release does. Before such a request
// begins, it inserts a MARKED record under that previous key:
//
// - If the request has a record there, the insert finds it, and the call goes on under the previous key.
// - Otherwise the mark reserves the key. An instance of 0.1.0 that gets the retry cannot read the mark's hash scheme,
// so
//   it answers "try again later" and does not run the request.
//
// One insert decides between the two, so there is no race with an older instance.
#include "base/owner_id.hpp"
#include "nebis/split.hpp"
#include "runtime/call/call.hpp"

#include <thread>
#include <utility>

namespace nebis::runtime {

class Call::KeyReservation final : public JobSink, public std::enable_shared_from_this<KeyReservation> {
public:
    KeyReservation(std::shared_ptr<Call> call, std::vector<identify::Identity> keys)
        : call_(std::move(call)),
          keys_(std::move(keys)),
          place_(&call_->operation_->shards.of(keys_.front().trace_id)),
          deadline_(Clock::now() + call_->operation_->settings.budget) {}

    /// Ends by continuing the call or by answering it; for a blocking call, before it returns.
    void run() {
        advance([] { return Step::send; });
    }

    void job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept override {
        const auto self = shared_from_this();
        advance([&] { return judge(outcome_of(static_cast<StoreJob&>(*job), std::move(lost))); });
    }

private:
    enum class Step : std::uint8_t { send, pause, suspended, proceed, refuse };
    static constexpr std::chrono::milliseconds pause_length{10};

    template <class First>
    void advance(const First& first) {
        std::optional<Answer> answer;
        try {
            Step step = first();
            while (step == Step::send || step == Step::pause) step = step == Step::send ? send() : pause();
            if (step == Step::suspended) return;
            if (step == Step::refuse) answer = call_->refused(*std::move(error_), Outcome::unavailable);
        } catch (const std::exception& fault) {
            answer = plain_answer(*call_->services_, fault, false);
        }
        if (answer) return call_->end_with(*std::move(answer));
        call_->begin_work();
    }

    static Result<BeginOutcome> outcome_of(StoreJob& job, std::optional<Error> lost) {
        if (lost) return *std::move(lost);
        return std::move(std::get<Result<BeginOutcome>>(job.out));
    }

    Step send() {
        const OperationState& operation = *call_->operation_;
        StoreClient& store = *place_->store;
        BeginRequest mark;
        mark.trace_id = keys_[next_].trace_id;
        mark.operation = *operation.name;
        mark.owner = base::new_owner_id();
        mark.request_hash = identify::reserved_key_hash;
        mark.status = RecordStatus::marked;
        mark.lease_millis = operation.settings.lease.count();
        mark.retention_millis = operation.settings.retention.count();
        mark.not_after = store.clock().at(deadline_);
        mark.instance = call_->services_->instance;
        if (store.direct()) return judge(store.begin(mark, deadline_, Clock::now()));
        const auto job = std::make_shared<StoreJob>(mark, deadline_, shared_from_this());
        if (call_->blocking()) return judge(outcome_of(*job, store.run(job)));
        job->sink = shared_from_this();
        store.submit(job);
        return Step::suspended;
    }

    Step pause() {
        if (Clock::now() + pause_length >= deadline_)
            return refuse(Error(ErrorKind::unavailable, "the record under this request's previous key stayed locked"));
        if (call_->blocking()) {
            std::this_thread::sleep_for(pause_length);
            return Step::send;
        }
        call_->services_->timers.at(Clock::now() + pause_length, [self = shared_from_this()] { self->run(); });
        return Step::suspended;
    }

    Step judge(Result<BeginOutcome> outcome) {
        using Kind = BeginOutcome::Kind;
        if (!outcome) return failed(std::move(outcome).error());
        // Another transaction is inserting this key, or the store's clock has jumped.
        if (outcome->kind == Kind::in_progress || outcome->kind == Kind::late) return Step::pause;
        if (outcome->kind == Kind::other_scheme && outcome->record) {
            const auto hash = call_->operation_->identifier.hash_under_previous_key(*call_->request_, *outcome->record);
            if (hash) return adopt(*hash);
        }
        if (++next_ == keys_.size()) return Step::proceed;
        place_ = &call_->operation_->shards.of(keys_[next_].trace_id);
        return Step::send;
    }

    Step adopt(const RequestHash& hash) {
        call_->execution_.key = keys_[next_].key;
        call_->execution_.trace_id = keys_[next_].trace_id;
        call_->trace_hash_ = base::HashedKey(call_->execution_.trace_id).hash;
        call_->home_ = place_;
        call_->hash_ = hash;
        return Step::proceed;
    }

    Step failed(Error error) {
        if (error.code() == shard_moved)
            if (const Shard* const moved = call_->operation_->shards.moved(keys_[next_].trace_id, *place_)) {
                place_ = moved;
                return Step::send;
            }
        const bool unavailable = error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::maybe_applied;
        if (unavailable && call_->operation_->rules.allow_unprotected) return Step::proceed;
        // A mark that may have been written does no harm: the request has not begun.
        if (error.kind() == ErrorKind::maybe_applied)
            return refuse(Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint()));
        return refuse(std::move(error));
    }

    Step refuse(Error error) {
        error_ = std::move(error);
        return Step::refuse;
    }

    const std::shared_ptr<Call> call_;
    const std::vector<identify::Identity> keys_;
    std::size_t next_ = 0;
    const Shard* place_;
    const Deadline deadline_;
    std::optional<Error> error_;
};

void Call::reserve_previous_keys() {
    std::shared_ptr<KeyReservation> reservation;
    try {
        reservation = std::make_shared<KeyReservation>(shared_from_this(), std::exchange(previous_keys_, {}));
    } catch (const std::exception& fault) {
        return end_with(plain_answer(*services_, fault, false));
    }
    count_call();
    reservation->run();
}

/// A mismatch may be a retry of a request that was recorded with the long noise list. True if `hash_` has been replaced
/// by the hash with that list, and the begin should be repeated.
bool Call::try_other_noise(const BeginOutcome& outcome) {
    if (outcome.kind != BeginOutcome::Kind::mismatch || !request_ || std::exchange(tried_other_noise_, true))
        return false;
    const auto hash = operation_->identifier.hash_with_other_noise(*request_, hash_.scheme);
    if (!hash || *hash == hash_) return false;
    hash_ = *hash;
    return true;
}

}  // namespace nebis::runtime
