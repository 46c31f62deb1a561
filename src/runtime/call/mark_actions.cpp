// SPDX-License-Identifier: Apache-2.0
// What a Call does for an attempt that marks its writes; see attempt/write_marks.hpp.
#include "identify/request_forms.hpp"
#include "payload/sealed_store.hpp"
#include "runtime/call/call.hpp"
#include "runtime/maintenance/record_actions.hpp"

namespace nebis::runtime {

std::string_view Call::store_mark() const noexcept { return payload::without_seals(*ctx_.store().store()).hold_mark(); }

bool Call::can_mark_writes() const noexcept {
    if (!ctx_.request->forms || !ctx_.request->forms->marks_writes) return false;
    // A mark would keep `on-unknown: retry` from taking the record over.
    const bool holds_unknown = ctx_.settings().mode == Mode::execute && ctx_.settings().on_unknown != OnUnknown::retry;
    // Such a claim also stands for effects that are not this attempt's: those of steps, or of a record that was lost.
    const bool has_other_effects = ctx_.execution.steps || step_.had_result();
    // With a single writer, the mark would wait for the transaction that waits for it.
    const bool store_takes_marks = !store_mark().empty() && !ctx_.store().store()->traits().single_writer;
    return holds_unknown && !has_other_effects && store_takes_marks;
}

/// An empty mark leaves the record's own.
Result<FinishOutcome> Call::update_open_record(std::string_view mark, const StoreDeadline& deadline) {
    FinishRequest update;
    update.trace_id = ctx_.execution.trace_id;
    update.version = ctx_.execution.version.load(std::memory_order_acquire);
    update.owner = ctx_.execution.owner;
    update.status = RecordStatus::processing;
    update.from_unknown = false;
    update.retention_millis = ctx_.settings().retention.count();
    update.outcome_ref = mark;
    return finish_patiently(ctx_.store(), update, deadline, shared_from_this());
}

Result<void> Call::mark_write() {
    if (!ctx_.execution.must_mark_writes()) return {};
    const auto marked = update_open_record(store_mark(), ctx_.own_budget());
    if (!marked) return Error(ErrorKind::unavailable, "the record could not be marked", marked.error().text());
    if (!marked->applied) return Error(ErrorKind::unavailable, "the attempt no longer owns its record");
    return {};
}

/// A read alone would miss a commit that is still in progress. The write waits for that transaction's lock on the row.
Result<WriteMark> Call::read_mark() {
    if (!ctx_.execution.must_mark_writes()) return Error(ErrorKind::unsupported, "the attempt marks no writes");
    ctx_.execution.mark_decides = true;
    const auto fenced = update_open_record({}, ctx_.own_budget());
    if (!fenced) return Error(ErrorKind::unavailable, "the record could not be written", fenced.error().text());
    const auto found =
        find_record(ctx_.store(), ctx_.execution.trace_id, ctx_.while_alive(admin_deadline(), Clock::now()));
    if (!found) return Error(ErrorKind::unavailable, "the record could not be read", found.error().text());
    const std::optional<Record>& record = *found;
    const bool is_own = record && record->owner == ctx_.execution.owner &&
                        record->version == ctx_.execution.version.load(std::memory_order_acquire);
    // The write that made a record UNKNOWN has waited for that lock too.
    if (!is_own || (!fenced->applied && record->status != RecordStatus::unknown))
        return Error(ErrorKind::unavailable, "the attempt no longer owns its record");
    ctx_.execution.mark_decides = false;
    return write_mark_of(*record);
}

/// The store may still read the response after its deadline, so it lives as long as the call.
const Response& Call::keep_completed_response() {
    completed_response_ = std::make_unique<const Response>(completed_response(answers_.record_or_empty()));
    return *completed_response_;
}

}  // namespace nebis::runtime
