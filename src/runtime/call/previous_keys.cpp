// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/previous_keys.hpp"

#include "base/owner_id.hpp"
#include "identify/request_forms.hpp"
#include "nebis/split.hpp"

#include <thread>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::chrono::milliseconds reservation_pause{10};
/// Longer than any request takes from reading a record to claiming it.
constexpr std::chrono::milliseconds just_expired = std::chrono::minutes(5);

}  // namespace

KeyReservation::KeyReservation(std::shared_ptr<ReservationSink> sink, CallContext& context, RequestHasher& hash,
                               const AnswerBuilder& answers, std::vector<PreviousKey> keys, bool blocking)
    : sink_(std::move(sink)),
      ctx_(context),
      hash_(hash),
      answers_(answers),
      keys_(std::move(keys)),
      blocking_(blocking),
      always_reserves_((ctx_.request->forms && ctx_.request->forms->are_of_program) ||
                       ctx_.operation->identifier.has_other_noise()),
      shard_(&ctx_.operation->shards.of(keys_.front().identity.trace_id)),
      deadline_(ctx_.own_budget()) {}

template <class First>
void KeyReservation::advance(const First& first) {
    std::optional<Answer> refusal;
    try {
        Step step = first();
        while (step == Step::send || step == Step::pause) step = step == Step::send ? send() : pause();
        if (step == Step::suspended) return;
        if (step == Step::refuse) {
            const Outcome outcome = error_->code() == "other-credential" ? Outcome::refused : Outcome::unavailable;
            refusal = answers_.refused(*std::move(error_), outcome);
        }
    } catch (const std::exception& fault) {
        refusal = out_of_resources_answer(*ctx_.engine, fault, false);
    }
    sink_->on_keys_reserved(std::move(refusal));
}

void KeyReservation::run() {
    advance([] { return Step::send; });
}

void KeyReservation::job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept {
    const auto self = shared_from_this();
    advance([&] { return evaluate(static_cast<StoreJob&>(*job), std::move(lost)); });
}

KeyReservation::Step KeyReservation::send() {
    StoreClient& store = *shard_->store;
    if (reads_next()) {
        const FindRequest find{keys_[next_].identity.trace_id};
        if (store.direct()) return evaluate(store.find(find, deadline_.first, Clock::now()));
        return submit(std::make_shared<StoreJob>(find, deadline_, shared_from_this()));
    }
    BeginRequest mark;
    mark.trace_id = keys_[next_].identity.trace_id;
    mark.operation = ctx_.operation->stored_name;
    mark.owner = base::new_owner_id();
    mark.request_hash = identify::reserved_key_hash;
    mark.status = RecordStatus::marked;
    mark.lease_millis = ctx_.settings().lease.count();
    mark.retention_millis = ctx_.settings().retention.count();
    mark.not_after = store.clock().at(deadline_.first);
    mark.instance = ctx_.engine->instance;
    if (store.direct()) return evaluate(store.begin(mark, deadline_.first, Clock::now()));
    return submit(std::make_shared<StoreJob>(mark, deadline_, shared_from_this()));
}

KeyReservation::Step KeyReservation::submit(const std::shared_ptr<StoreJob>& job) {
    StoreClient& store = *shard_->store;
    if (blocking_) return evaluate(*job, store.run(job));
    job->sink = shared_from_this();
    store.submit(job);
    return Step::suspended;
}

KeyReservation::Step KeyReservation::pause() {
    if (Clock::now() + reservation_pause >= deadline_.current(shard_->store->pace().signs()))
        return refuse(Error(ErrorKind::unavailable, "the record under this request's previous key stayed locked"));
    if (blocking_) {
        std::this_thread::sleep_for(reservation_pause);
        return Step::send;
    }
    ctx_.engine->timers.at(Clock::now() + reservation_pause, [self = shared_from_this()] { self->run(); });
    return Step::suspended;
}

KeyReservation::Step KeyReservation::evaluate(StoreJob& job, std::optional<Error> lost) {
    if (lost) return failed(*std::move(lost));
    if (reads_next()) return evaluate(std::move(std::get<Result<FindOutcome>>(job.out)));
    return evaluate(std::move(std::get<Result<BeginOutcome>>(job.out)));
}

KeyReservation::Step KeyReservation::evaluate(Result<FindOutcome> outcome) {
    if (!outcome) return failed(std::move(outcome).error());
    std::optional<Record>& record = outcome->record;
    if (record) record->now = outcome->now;
    if (!record || !is_final(record->status) || record->expire_time > record->now) return use_or_skip(record);
    has_just_expired_ = !has_just_expired_ && record->request_hash != identify::reserved_key_hash &&
                        record->now - record->expire_time < just_expired.count();
    return reads_next() ? use_or_skip(std::nullopt) : Step::send;
}

KeyReservation::Step KeyReservation::evaluate(Result<BeginOutcome> outcome) {
    using Kind = BeginOutcome::Kind;
    if (!outcome) return failed(std::move(outcome).error());
    // Another transaction is inserting this key, or the store's clock has jumped.
    if (outcome->kind == Kind::in_progress || outcome->kind == Kind::late) return Step::pause;
    if (outcome->kind != Kind::other_scheme) outcome->record.reset();
    // Only its bodies tell whether the record is that of another endpoint.
    needs_whole_record_ =
        outcome->record && identify::has_endpoint(*ctx_.request, identify::RequestForms::Proxied::Endpoint::own);
    if (needs_whole_record_) return Step::send;
    return use_or_skip(outcome->record);
}

KeyReservation::Step KeyReservation::use_or_skip(const std::optional<Record>& record) {
    if (record && keys_[next_].is_blocked_by(*record))
        return refuse(Error(ErrorKind::rejected_input,
                            "This key was used before the service moved to Nebis, and its owner is not known. The "
                            "request was not executed again. Look up its result.")
                          .with_code("other-credential"));
    if (record)
        if (const auto hash = keys_[next_].hash_for(*ctx_.operation, *ctx_.request, *record)) return adopt(*hash);
    needs_whole_record_ = has_just_expired_ = false;
    if (++next_ == keys_.size()) return Step::proceed;
    shard_ = &ctx_.operation->shards.of(keys_[next_].identity.trace_id);
    return Step::send;
}

KeyReservation::Step KeyReservation::adopt(const RequestHash& hash) {
    if (keys_[next_].name == nullptr) ctx_.operation->old_keys.note_use();
    ctx_.execution.key = keys_[next_].identity.key;
    ctx_.execution.trace_id = keys_[next_].identity.trace_id;
    ctx_.trace_hash = base::HashedKey(ctx_.execution.trace_id).hash;
    ctx_.shard = shard_;
    hash_.set(hash);
    return Step::proceed;
}

KeyReservation::Step KeyReservation::failed(Error error) {
    if (error.code() == shard_moved)
        if (const Shard* const moved = ctx_.operation->shards.moved(keys_[next_].identity.trace_id, *shard_)) {
            shard_ = moved;
            return Step::send;
        }
    const bool unavailable = error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::maybe_applied;
    if (unavailable && ctx_.rules().allow_unprotected) return Step::proceed;
    // A mark that may have been written does no harm: the request has not begun.
    if (error.kind() == ErrorKind::maybe_applied)
        return refuse(Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint()));
    return refuse(std::move(error));
}

KeyReservation::Step KeyReservation::refuse(Error error) {
    error_ = std::move(error);
    return Step::refuse;
}

}  // namespace nebis::runtime
