// SPDX-License-Identifier: Apache-2.0
#include "consumers/delivery.hpp"

#include "admin/consumers/unfinished.hpp"
#include "attempt_limits.hpp"
#include "base/json_writer.hpp"
#include "binding_processor.hpp"
#include "consumers/messages.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "identify/request_forms.hpp"
#include "inputs.hpp"
#include "parked/entries.hpp"
#include "parking_rules.hpp"
#include "runtime/context/operation_state.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>
#include <cctype>

namespace messaging = nebis::messaging;

nebis_delivery::nebis_delivery(nebis_consumer& consumer, const nebis_request& request)
    : consumer_(consumer.shared_from_this()),
      processor_(consumer.state.processor),
      resend_(consumer.current_resend()),
      request_(nebis::c::request_of(consumer.operation, request)),
      message_(nebis::c::message_of(*request.message)),
      message_flags_(request.message->flags),
      is_from_rocketmq_(request.message->broker == NEBIS_ROCKETMQ) {}

nebis_delivery::~nebis_delivery() {
    if (probe_) consumer_->failures->end_probe();
}

bool nebis_delivery::handles_failures() const { return !has(NEBIS_OWN_ERROR_HANDLING); }

bool nebis_delivery::reruns_unknown() const {
    return processor_.operation().state()->settings.on_unknown != nebis::OnUnknown::hold;
}

/// Without the list of parked messages, nothing would take the message up when its record is settled.
bool nebis_delivery::parks_unknown() const {
    return has(NEBIS_PARK_UNKNOWN) && messaging::index_of(consumer_->state).has_requests().has_value();
}

/// The mark of a redelivery proves nothing, because a message that was only prefetched has it too.
bool nebis_delivery::has_no_id() const {
    return (message_flags_ & NEBIS_ID_IS_KEY) != 0 && request_.forms->message_key.empty();
}

const std::string& nebis_delivery::trace_id() {
    if (trace_id_) return *trace_id_;
    const auto found = processor_.engine().trace_id(processor_.operation(), request_);
    return trace_id_.emplace(found ? *found : std::string());
}

std::optional<nebis::Record> nebis_delivery::read_record() const {
    auto record = processor_.engine().inspect(processor_.operation(), request_);
    return record ? *std::move(record) : std::nullopt;
}

void nebis_delivery::admit() {
    if (resend_) return resend_->only_identifies ? park_if(true, "invalid", {}) : check_expiry();
    for (const auto check : {&nebis_delivery::check_delivery_limit, &nebis_delivery::check_outage,
                             &nebis_delivery::check_expiry, &nebis_delivery::check_crashes})
        if (shown_.action == NEBIS_RUN) (this->*check)();
}

void nebis_delivery::check_delivery_limit() {
    if ((message_flags_ & NEBIS_NEAR_DELIVERY_LIMIT) == 0) return;
    const auto record = read_record();
    if (record && record->status == nebis::RecordStatus::success && record->expire_time > record->now) return;
    const bool unknown = record && (messaging::has_no_end(*record) || messaging::Aftermath::of(record).unknown);
    park_if(true, unknown ? "outcome-unknown" : "delivery-limit",
            "the broker has delivered the message so often that it may drop it");
}

void nebis_delivery::check_outage() {
    if (!consumer_->failures->is_empty())
        if (const auto earlier = consumer_->failures->take_given_up(trace_id()))
            return park_if(true, earlier->reason, earlier->detail);
    const auto turn = consumer_->failures->take_turn();
    probe_ = turn.probe;
    if (turn.wait.count() > 0) shown_ = {NEBIS_RETRY, turn.wait.count(), nullptr, 0};
}

void nebis_delivery::check_expiry() {
    messaging::ExpiryGuard& expiry = messaging::BindingProcessor::expiry(processor_);
    const messaging::Try attempt = resend_ ? resend_->attempt : messaging::Try{&message_};
    if (!expiry.needs_check(attempt)) return;
    const messaging::RetryRules& retry = consumer_->state.settings.retry;
    const auto stop = messaging::check_expiry(expiry, attempt, request_, retry);
    if (!stop) return;
    if (stop->action == messaging::Action::dead_letter) return park_if(true, stop->reason, stop->detail);
    decide(NEBIS_RETRY, stop->reason, retry.delay(1));
}

void nebis_delivery::check_crashes() {
    if (processor_.operation().mode() == nebis::Mode::execute && !reruns_unknown() &&
        !nebis::admin::has_steps(processor_.operation()))
        return;
    if (!consumer_->may_be_redelivered(message_) || consumer_->failures->has_failed(trace_id())) return;
    const std::uint32_t limit = messaging::max_crashed_attempts;
    // With `claim: inside`, a crash leaves no record. The first delivery may not be counted.
    if (consumer_->operation.claims &&
        crashes_.emplace(processor_.engine(), processor_.operation(), request_).crashes() + 1 >= limit)
        return park_if(true, "poison", messaging::crashing_text);
    const auto found = processor_.engine().inspect(processor_.operation(), request_);
    if (!found) return;  // the call reports the failure, and later messages are still checked
    const std::optional<nebis::Record>& record = *found;
    if (!record) return consumer_->found_no_record(message_);
    if (!messaging::has_no_end(*record) || record->attempts < limit) return;
    if (record->status == nebis::RecordStatus::processing && record->lease_expire_time > record->now)
        return decide(NEBIS_RETRY, "in-progress", consumer_->state.settings.retry.delay(1));
    park_if(true, "poison", messaging::crashing_text);
}

/// The "TYPE" of "TYPE: text". Without a colon, only a qualified name is taken for one.
std::string_view nebis_delivery::exception_type_in(std::string_view detail) {
    const std::string_view type = detail.substr(0, detail.find(": "));
    const bool is_name = std::ranges::all_of(type, [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '$' || c == '_' || c == ':';
    });
    const bool is_qualified = type.size() < detail.size() || type.find_first_of(".:") != std::string_view::npos;
    return is_name && is_qualified ? type : std::string_view();
}

void nebis_delivery::report(nebis_handling handling, std::string_view problem, std::string_view detail) {
    switch (handling) {
        case NEBIS_HANDLED: consumer_->failures->succeeded(); break;
        case NEBIS_HANDLED_BEFORE:
            if (!has_no_id()) break;
            return park_if(
                true, "maybe-duplicate",
                "the message has no id, and the same content as an earlier one; give messages an id, or name a key");
        case NEBIS_HANDLER_FAILED:
        case NEBIS_HANDLER_REFUSED:
            if (!nebis::telemetry::log_of(processor_.engine()).exception_text) detail = exception_type_in(detail);
            return after_failure(handling == NEBIS_HANDLER_REFUSED, detail);
        case NEBIS_NOT_HANDLED: return after_problem(problem, detail);
        case NEBIS_UNREADABLE: return park_if(parks_unknown(), "invalid", detail);
    }
    finish(messaging::Action::acknowledge);
}

void nebis_delivery::after_failure(bool refused, std::string_view detail) {
    const bool own_handling = !handles_failures();
    const auto record = read_record();
    if (record && is_terminal(record->status)) return park_if(!own_handling, "rejected", detail);
    const auto left = messaging::Aftermath::of(record);
    const bool unknown = left.unknown;
    if (resend_) return park_if(true, unknown ? left.reason() : "failed", detail);

    std::uint64_t flags = consumer_->flags | (own_handling ? std::uint64_t{NEBIS_OWN_ERROR_HANDLING} : 0);
    if (refused || left.stopped) flags &= ~std::uint64_t{NEBIS_PAUSE_ON_OUTAGE};
    const auto verdict = consumer_->failures->failed(trace_id(), flags);
    const bool last_try = verdict.action == NEBIS_PASS_ON;
    if (last_try && own_handling) return decide(NEBIS_PASS_ON, "failed");
    const bool held = left.has_steps ? left.step_is_held : unknown && !reruns_unknown();
    if (!last_try && !held) return decide(verdict.action, "failed", verdict.delay);
    park_if(!unknown || parks_unknown(), left.reason(), detail);
    if (shown_.action == NEBIS_PARK) consumer_->failures->give_up(trace_id(), decision_);
}

void nebis_delivery::after_problem(std::string_view problem, std::string_view detail) {
    if (problem == "unfinished") return after_failure(false, detail);
    // The Spring starter stores this for a listener that has committed a write, and has then given its message back.
    if (problem == "nacked") return park_if(true, "rejected", detail);
    const std::string_view reason = messaging::reason_for_problem(problem);
    if (reason.empty()) return decide(NEBIS_PASS_ON, problem == "in-progress" ? "in-progress" : "unavailable");
    if (reason == "outcome-unknown") return after_unknown(detail);
    if (reason == "damaged" || reason == "stopped") return park_if(parks_unknown(), reason, detail);
    // A default error handler would drop a distinct message.
    if (reason == "mismatch") {
        // RocketMQ's own retries would only move the message to a topic that no list shows.
        return park_if(handles_failures() || is_from_rocketmq_, reason, messaging::mismatch_text);
    }
    park_if(handles_failures(), reason, detail);
}

void nebis_delivery::after_unknown(std::string_view detail) {
    const bool parks = parks_unknown();
    if (parks && !resend_ && reruns_unknown()) {  // a resolver may know later
        const auto verdict = consumer_->failures->failed(trace_id(), 0);
        if (verdict.action != NEBIS_PASS_ON) return decide(verdict.action, "outcome-unknown", verdict.delay);
    }
    park_if(parks, "outcome-unknown", detail);
}

void nebis_delivery::decide(nebis_action action, std::string_view reason, std::chrono::milliseconds delay) {
    decision_.reason = reason;
    shown_ = {resend_ ? NEBIS_RETRY : action, delay.count(), header_views_.data(), header_views_.size()};
    if (resend_)
        resend_->decision = decision_;
    else if (action == NEBIS_RETRY || action == NEBIS_REQUEUE)
        messaging::BindingProcessor::count(processor_, message_, decision_);
}

void nebis_delivery::park_if(bool parks, std::string_view reason, std::string_view detail) {
    decision_.reason = reason;
    decision_.detail = nebis::base::valid_text(detail, 1'000);
    if (!parks) return decide(NEBIS_PASS_ON, reason);
    const auto record = read_record();  // it may be under an earlier key
    decision_.trace_id = record ? record->trace_id : trace_id();
    headers_ = processor_.parked_headers(message_, decision_);
    for (const nebis::Header& header : headers_)
        header_views_.push_back({nebis::c::bytes_of(header.name), nebis::c::bytes_of(header.value)});
    decide(NEBIS_PARK, reason);
}

void nebis_delivery::confirm_parked() {
    consumer_->list_parked(headers_, decision_);
    finish(messaging::Action::dead_letter);
}

void nebis_delivery::finish(messaging::Action action) {
    decision_.action = action;
    shown_ = {NEBIS_ACKNOWLEDGE, 0, nullptr, 0};
    if (resend_)
        resend_->decision = decision_;
    else
        messaging::BindingProcessor::expiry(processor_).finished(message_);
    if (!consumer_->failures->is_empty()) consumer_->failures->forget(trace_id());
    messaging::BindingProcessor::count(processor_, message_, decision_);
}
