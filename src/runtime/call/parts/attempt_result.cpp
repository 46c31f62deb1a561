// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/attempt_result.hpp"

#include "base/coverage_point.hpp"
#include "base/exception_info.hpp"
#include "identify/senders/response_binding.hpp"
#include "nebis/refusals.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/privacy/secrets.hpp"
#include "payload/response_size.hpp"
#include "public/inner_failures.hpp"
#include "public/refusals.hpp"
#include "runtime/attempt/classify_exception.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/attempt/stored_response.hpp"

namespace nebis::runtime {
namespace {

/// A transaction runner may report a rejection as a response without an exception.
std::exception_ptr failure_of(const AtomicReport& report) {
    if (report.failure || report.status != RecordStatus::rejected) return report.failure;
    return std::make_exception_ptr(Rejected(report.response.body, report.response.status));
}

}  // namespace

RecordStatus AttemptResult::set_exception(std::exception_ptr failure, CallContext::Clock::time_point started) {
    const config::OperationSettings& settings = ctx_.settings();
    if (failure && failure == thrown_) return thrown_as_;  // a transaction runner has asked before its rollback
    from_inner_call_ = came_from_inner_call(failure, *ctx_.operation->name, started);
    // An inner call's exception says nothing about this handler's effect, but a transaction is rolled back in any case.
    const bool rolls_back = settings.mode == Mode::atomic || settings.mode == Mode::hooked;
    const RecordStatus unclassified = rolls_back ? RecordStatus::fail : RecordStatus::unknown;
    Classification classified = from_inner_call_ ? Classification{unclassified, {}} : classify(settings, failure);
    const bool coordinated = !ctx_.execution.transaction_id.empty();
    // With a single writer, a long transaction blocks its own renewals, so `Execution::check` fails without any fault.
    const bool outlasted_lease =
        settings.mode == Mode::atomic && ctx_.execution.lost() && ctx_.store().store()->traits().single_writer;
    const bool rollback_decides = (coordinated || outlasted_lease) && !classified.survives_rollback;
    const bool leaves_no_effect = settings.step_kind == StepKind::lookup || rollback_decides;
    if (leaves_no_effect && classified.status == RecordStatus::unknown) classified.status = RecordStatus::fail;
    const RecordStatus status = set_classified(std::move(failure), std::move(classified));
    if (!coordinated || status != RecordStatus::unknown) return status;
    if (settings.on_unknown == OnUnknown::retry) return RecordStatus::fail;
    hold_hooked_key();
    return status;
}

/// The prefix alone holds the key too.
void AttemptResult::hold_hooked_key() noexcept {
    hold_mark_ = held_prefix;
    const std::string& transaction = ctx_.execution.transaction_id;
    if (held_prefix.size() + transaction.size() > max_outcome_ref_bytes) return;
    try {
        hooked_mark_ = std::make_unique<const std::string>(std::string(held_prefix) + transaction);
        hold_mark_ = *hooked_mark_;
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("a key was held without its transaction id");
    }
}

RecordStatus AttemptResult::conclude_steps(std::exception_ptr failure, protocol::Rows rows) {
    const bool returned_failure = !failure && payload::returned_by(response_) != protocol::Returned::success;
    StepRun::Conclusion conclusion = ctx_.execution.steps->conclude(failure, returned_failure, rows, ctx_.request);
    payload::remove_mark(response_, payload::returned_failure_header);
    // A client that chooses its keys can take a new one.
    const KeyRule::Kind source = ctx_.settings().key.kind();
    const bool is_from_arguments =
        ctx_.settings().key_generator || source == KeyRule::Kind::expression || source == KeyRule::Kind::fields;
    if (conclusion.is_declined && is_from_arguments)
        payload::set_mark(failure ? conclusion.result.refusal : response_, payload::declined_header);
    if (conclusion.cancelled) failure = std::make_exception_ptr(Rejected(conclusion.result.refusal.body));
    if (conclusion.obstacle) {
        failure = std::make_exception_ptr(IdempotentException(*std::move(conclusion.obstacle)));
        overruled_ = true;
    }
    const RecordStatus status = conclusion.result.status;
    const bool loses_value = !failure && status != RecordStatus::success;
    if (loses_value) failure = std::make_exception_ptr(base::Own<NotExecuted>("the transaction did not commit"));
    const bool may_be_recorded = rows == protocol::Rows::in_doubt && !ctx_.execution.unprotected;
    if (status == RecordStatus::unknown && (loses_value || may_be_recorded)) overruled_ = true;
    return failure ? set_classified(std::move(failure), std::move(conclusion.result)) : RecordStatus::success;
}

void AttemptResult::set_reason_to_withhold(const Error& reason) {
    thrown_ = failure_ = std::make_exception_ptr(IdempotentException(reason));
    overruled_ = has_reason_to_withhold_ = true;
}

void AttemptResult::keep_key() noexcept { payload::remove_mark(response_, payload::declined_header); }

void AttemptResult::forget_conclusion() noexcept {
    thrown_ = failure_ = nullptr;
    overruled_ = has_reason_to_withhold_ = false;
}

RecordStatus AttemptResult::set_classified(std::exception_ptr failure, Classification classified) noexcept {
    thrown_ = failure;
    thrown_as_ = classified.status;
    failure_ = std::move(failure);
    response_ = std::move(classified.refusal);
    if (classified.status == RecordStatus::success) failure_ = nullptr;
    return classified.status;
}

void AttemptResult::set_committed(AtomicReport& report, CallContext::Clock::time_point started) {
    thrown_ = failure_ = failure_of(report);
    thrown_as_ = report.status;
    if (failure_) from_inner_call_ = came_from_inner_call(failure_, *ctx_.operation->name, started);
    response_ = std::move(report.response);
    try {
        if (!ctx_.execution.refusal_headers.empty()) response_.headers = ctx_.execution.refusal_headers;
        add_refusal_type(response_, ctx_.execution.refusal_type);
    } catch (const std::bad_alloc&) {
        NEBIS_COVER("a refusal was answered without its type");
    }
}

/// The caller always gets the whole response, and the record holds it without its credentials. If it is too large or
/// could not be encoded, the record holds a reference to a spill file, or a tombstone.
void AttemptResult::check_size(Overflow overflow) {
    leave_out_credentials();
    const bool has_secret = leave_out_secrets();
    const Response& kept = stored();
    too_large_ = kept.tombstone || !payload::fits_setting(kept, ctx_.settings().max_response_bytes);
    const bool bound = bind(response_) && (!replaced_ || bind(replacement_));
    too_large_ = too_large_ || !bound || !payload::fits_store(kept, ctx_.store().response_limit());
    stored_bytes_ = too_large_ ? 0 : payload::response_bytes(kept);
    if (!too_large_) return;
    replaced_ = true;
    replacement_ = Response{response_.status, {}, {}, true};
    if (overflow == Overflow::spill_file)
        replacement_ = spill();
    else if (overflow == Overflow::written_by_runner && ctx_.execution.spilled)
        replacement_ = *ctx_.execution.spilled;
    if (!bind(replacement_)) replacement_ = Response{response_.status, {}, {}, true};
    if (!payload::is_spilled(replacement_) && !has_secret) ctx_.metrics().tombstones.add();
}

/// Returns false if memory ran out. A resolver's response belongs to the first request, and not to this one.
bool AttemptResult::bind(Response& response) const noexcept {
    try {
        identify::add_binding(response, handler_ran_ ? ctx_.execution.binding : claimed_binding_);
        return true;
    } catch (const std::bad_alloc&) {
        return false;
    }
}

void AttemptResult::leave_out_credentials() noexcept {
    replaced_ = payload::has_credentials(response_);
    if (!replaced_) return;
    try {
        replacement_ = payload::without_credentials(response_);
    } catch (const std::bad_alloc&) {
        replacement_ = Response{response_.status, {}, {}, true};
    }
}

bool AttemptResult::leave_out_secrets() noexcept {
    if (is_sealed(&ctx_.execution) || ctx_.settings().max_response_bytes == 0) return false;
    try {
        auto safe = payload::without_secrets(stored());
        if (!safe) return false;
        replacement_ = *std::move(safe);
    } catch (const std::bad_alloc&) {
        replacement_ = Response{response_.status, {}, {}, true};
    }
    replaced_ = true;
    if (replacement_.tombstone && !ctx_.operation->warned_of_secret.exchange(true))
        ctx_.engine->telemetry->log->write(
            {.level = telemetry::Level::warn,
             .message = "a response has a password or a login token, so its repeats get done-not-stored",
             .operation = *ctx_.operation->name,
             .hint = "set seal.keys to store it encrypted, or leave that member out of the response"});
    return true;
}

Response AttemptResult::spill() {
    try {
        return in_place_of(&ctx_.execution, response_, ctx_.settings().retention);
    } catch (const std::bad_alloc&) {
        return Response{response_.status, {}, {}, true};
    }
}

}  // namespace nebis::runtime
