// SPDX-License-Identifier: Apache-2.0
// How a StepRun writes its journal: one write at a time, and none while an earlier one may still arrive.
//
// A step needs its claim and then its entry in the journal. In the other order, a crash would leave a started step
// without a record, which a retry must take for a finished one whose record is lost. So the two writes cannot simply
// share a batch, in which one may fail alone. Instead the claim carries the journal, and the store writes it only in
// the transaction that inserts the step's row. If the store does not, `start` writes it afterwards.
#include "base/coverage_point.hpp"
#include "runtime/attempt/step_run.hpp"

#include <utility>

namespace nebis::runtime {

std::unique_ptr<const StepRun::Offer> StepRun::offer_journal(Id id, const StoreClient& store) {
    const std::lock_guard lock(mutex_);
    const std::size_t index = id - 1;
    const bool may_write = !is_writing_ && !must_write_ && !write_error_ && unanswered_offer_ == 0;
    const bool is_first_try = journal_.entries.at(index).state == State::not_started;
    if (!tracking_.write_for || !may_write || !is_first_try || closed_ || callback_undoes_) return nullptr;
    const protocol::RequestFacts request = request_facts();
    if (protocol::judge_attempt(request) || !protocol::judge_start(request, step_facts(), index).is_plain())
        return nullptr;

    payload::StepJournal next = journal_;
    mark_started(next.entries[index], index);
    auto offer = std::make_unique<Offer>();
    offer->journal = payload::journal_response(next);
    const auto write = tracking_.write_for(offer->journal, store);
    if (!write) return nullptr;
    offer->write = *write;
    offer->write.trace_id = offer->trace_id = write->trace_id;
    is_writing_ = true;
    written_offer_ = 0;
    return offer;
}

void StepRun::end_offer(Id id, OfferEnd end) noexcept {
    const std::lock_guard lock(mutex_);
    if (end == OfferEnd::written) {
        NEBIS_COVER("a step's claim wrote the journal");
        written_offer_ = id;
    }
    if (end == OfferEnd::unanswered) unanswered_offer_ = id;
    is_writing_ = false;
    write_ended_.notify_all();
}

/// Parallel steps share a write.
Result<void> StepRun::write_journal(std::unique_lock<std::mutex>& lock) {
    must_write_ = true;
    write_ended_.wait(lock, [this] { return !is_writing_; });
    if (write_error_) return *write_error_;
    if (!must_write_) return {};
    if (unanswered_offer_ != 0)
        return Error(ErrorKind::unavailable,
                     "the step did not start, because the store has not answered the claim of another one");
    Result<void> written = send_journal(lock);
    if (written) return {};
    return write_error_.emplace(std::move(written).error());
}

/// The journal no longer changes, so this write may be repeated after a failure.
Result<void> StepRun::note_listing(std::uint64_t version) {
    std::unique_lock lock(mutex_);
    write_ended_.wait(lock, [this] { return !is_writing_; });
    journal_.listed_by = version;
    return send_journal(lock);
}

Result<void> StepRun::send_journal(std::unique_lock<std::mutex>& lock) {
    Response journal = payload::journal_response(journal_);
    must_write_ = false;
    is_writing_ = true;
    written_offer_ = 0;
    lock.unlock();
    Result<void> written = tracking_.write(std::move(journal));
    lock.lock();
    is_writing_ = false;
    write_ended_.notify_all();
    return written;
}

}  // namespace nebis::runtime
