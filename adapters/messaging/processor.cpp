// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/crash_counter.hpp"
#include "admin/consumers/origins.hpp"
#include "admin/consumers/unfinished.hpp"
#include "attempt_limits.hpp"
#include "base/ascii.hpp"
#include "base/exception_info.hpp"
#include "base/input/utf8.hpp"
#include "base/number.hpp"
#include "binding_processor.hpp"
#include "expiry_guard.hpp"
#include "message_request.hpp"
#include "nebis/detail/sequence.hpp"
#include "nebis/messaging.hpp"
#include "outage_detector.hpp"
#include "parked/entries.hpp"
#include "parking_rules.hpp"
#include "telemetry/consumer_metrics.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

namespace nebis::messaging {

struct Processor::State {
    Engine engine;
    Operation operation;
    MessageRequests requests;
    MessageHandler handler;
    RetryRules retry;
    telemetry::ConsumerMetrics& metrics;
    mutable telemetry::LogLimit log_limit = {};
    mutable ExpiryGuard expiry{engine, operation, requests.group()};
};

namespace {

using std::chrono::milliseconds;

/// A sequence has a time limit, because no message is acknowledged before its end.
constexpr milliseconds sequence_time{200};

std::string short_utf8(std::string_view text) {
    constexpr std::size_t longest = 996;
    std::string out;
    while (!text.empty() && out.size() < longest) {
        const std::size_t length = static_cast<unsigned char>(text.front()) < 0x80 ? 1 : base::utf8_sequence(text);
        out += length == 0 ? std::string_view("?") : text.substr(0, length);
        text.remove_prefix(std::max<std::size_t>(length, 1));
    }
    return out;
}

std::string failure_text(const Engine& engine, const std::exception_ptr& failure) {
    const base::Thrown thrown = base::describe(failure);
    const bool shows_text = thrown.is_own || telemetry::log_of(engine).exception_text;
    return shows_text ? thrown.type + ": " + thrown.text : thrown.type;
}

bool has_error_code(const Answer& answer, std::string_view code) {
    return answer.error && answer.error->code() == code;
}

/// The handler of a request with steps ran, but its result may not end the request.
bool is_left_unfinished(const Answer& answer) {
    return answer.outcome == Outcome::unavailable && answer.handler_ran && !answer.joined &&
           has_error_code(answer, "unfinished");
}

Decision park_for(std::string_view reason, std::string_view detail) {
    return {.action = Action::dead_letter, .reason = reason, .detail = short_utf8(detail)};
}

/// The problem type of a refusal, as far as it matters for a message.
std::string_view problem_of_message(const Error& error) {
    if (error.kind() == ErrorKind::corrupt) return "corrupt";
    if (error.kind() != ErrorKind::rejected_input && error.code() != "key-generator-failed") return "unavailable";
    return error.code() == "key-missing" ? "key-missing" : "bad-request";
}

/// An operator sends this message again, so its record's earlier attempts do not count.
bool is_resent(const Message& message) { return !message.header(reason_header).empty(); }

/// Messages that are claimed together. The engine starts their handlers in order, on one thread.
class Batch {
public:
    Batch(const Processor::State& state, std::span<const Try> tries, const BatchOptions& options)
        : state_(state), options_(options), tries_(tries), steps_(tries.size(), Step::none) {
        items_.reserve(tries.size());
        for (std::size_t i = 0; i < tries.size(); ++i) {
            MessageRequest made = request(i);
            if (made.error) lookup_error_ = std::move(made.error);
            items_.push_back({std::move(made.request)});
        }
    }

    std::vector<Decision> run() {
        std::vector<Decision> decisions;
        decisions.reserve(items_.size());
        const std::vector<Answer> answers = run_engine();
        for (std::size_t i = 0; i < answers.size(); ++i) {
            decisions.push_back(decide(i, answers[i]));
            decisions.back().handler = handler_result(i, answers[i]);
        }
        decisions.resize(items_.size(), Decision{.reason = "order"});
        return decisions;
    }

private:
    enum class Step : std::uint8_t { none, ran, applied, out_of_turn, crashes, unfinished_elsewhere };

    /// Checks the order before the transaction opens, and sees whether the transaction commits.
    class WatchedRunner final : public TransactionRunner {
    public:
        WatchedRunner(Batch& batch, std::size_t index)
            : batch_(batch), index_(index), runner_(batch.state_.handler.runner()) {}
        bool serves(const Store& store) const noexcept override { return runner_->serves(store); }
        Result<void> check_steps(const Store& store) const override { return runner_->check_steps(store); }
        AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
            AtomicReport report;
            try {
                batch_.admit(index_, execution);
            } catch (const NotExecuted&) {
                report.failure = std::current_exception();
                return report;
            }
            report = runner_->run(claim, execution, body, deadline);
            if (report.kind == AtomicReport::Kind::committed) batch_.steps_[index_] = Step::applied;
            return report;
        }

    private:
        Batch& batch_;
        std::size_t index_;
        std::shared_ptr<TransactionRunner> runner_;
    };

    const Message& message(std::size_t i) const { return *tries_[i].message; }

    MessageRequest request(std::size_t i) const { return state_.requests.of(message(i)); }

    std::vector<Answer> run_engine() {
        if (lookup_error_) {
            Answer unavailable;
            unavailable.outcome = Outcome::unavailable;
            unavailable.error = lookup_error_;
            return {items_.size(), unavailable};
        }
        if (is_sequence()) return run_in_sequence();
        if (items_.size() > 1)
            return state_.engine.run_batch(state_.operation, items_, [this](std::size_t i) { return handler_of(i); });
        crashed_before_ = last_attempt_had_no_end();
        return {state_.engine.run(state_.operation, items_.front().request, handler_of(0))};
    }

    bool is_sequence() const { return options_.claim_in_sequence && items_.size() > 1 && !state_.handler.runner(); }

    std::vector<Answer> run_in_sequence() {
        const auto until = std::chrono::steady_clock::now() + sequence_time;
        return detail::run_sequence(
            state_.engine, state_.operation, items_,
            [this](std::size_t i, Execution& execution) { return run_plain_handler(i, execution); },
            [&] { return !is_interrupted() && std::chrono::steady_clock::now() < until; });
    }

    /// For a batch of one message. The claim overwrites the status, so the record is read before it.
    bool last_attempt_had_no_end() const {
        const Try& only = tries_.front();
        if (!only.message->redelivered || only.failures + only.excused_failures > 0) return false;
        const auto record = state_.engine.inspect(state_.operation, items_.front().request);
        return record && *record && has_no_end(**record);
    }

    std::uint32_t max_excused_failures() const { return state_.retry.max_attempts * excused_failures_factor; }

    std::uint32_t max_record_attempts() const {
        if (crashed_before_) return max_crashed_attempts;
        return state_.retry.max_attempts + crash_allowance + (options_.detects_outages ? max_excused_failures() : 0);
    }

    void call_handler(std::size_t i, void* transaction, Execution& execution) {
        steps_[i] = Step::ran;
        ++failures_in_a_row_;
        state_.handler(message(i), transaction, execution);
        failures_in_a_row_ = 0;
    }

    bool is_interrupted() const {
        return (options_.detects_outages && failures_in_a_row_ >= OutageDetector::failures_before_pause) ||
               (options_.stopping && options_.stopping());
    }

    HandlerResult handler_result(std::size_t i, const Answer& answer) const {
        if ((steps_[i] != Step::ran && steps_[i] != Step::applied) || answer.rejected) return HandlerResult::none;
        if (has_error_code(answer, "stopped")) return HandlerResult::none;
        if (answer.failure || is_left_unfinished(answer)) return HandlerResult::failed;
        return answer.outcome == Outcome::fresh ? HandlerResult::succeeded : HandlerResult::none;
    }

    Handler handler_of(std::size_t i) {
        if (state_.handler.runner()) {
            return Handler::atomic(std::make_shared<WatchedRunner>(*this, i),
                                   [this, i](const Request&, void* transaction, Execution& execution) {
                                       call_handler(i, transaction, execution);
                                       return Response{200, {}, {}, false};
                                   });
        }
        return {[this, i](const Request&, Execution& execution) { return run_plain_handler(i, execution); }};
    }

    Response run_plain_handler(std::size_t i, Execution& execution) {
        admit(i, execution);
        call_handler(i, nullptr, execution);
        if (state_.operation.mode() != Mode::hooked) steps_[i] = Step::applied;
        return Response{200, {}, {}, false};
    }

    /// Throws `NotExecuted` if the handler must not run, which releases the record.
    void admit(std::size_t i, const Execution& execution) {
        if (!message(i).unreadable.empty()) throw NotExecuted("the message cannot be decoded");
        if (is_interrupted()) {
            steps_[i] = Step::out_of_turn;
            throw NotExecuted("the consumer is stopping or pausing");
        }
        if (!in_turn(i)) {
            steps_[i] = Step::out_of_turn;
            throw NotExecuted("an earlier message of the partition is not finished");
        }
        if (execution.attempt() > max_record_attempts() && !is_resent(message(i))) {
            steps_[i] = Step::crashes;
            throw NotExecuted(crashing_text);
        }
        // The process was paused, or the store failed, while earlier handlers ran. The key may have another owner.
        if (execution.fencing_token() != 0 && !execution.holds_lease()) {
            steps_[i] = Step::out_of_turn;
            throw NotExecuted("the lease ended before the handler started");
        }
    }

    bool in_turn(std::size_t i) {
        const std::uint64_t group = message(i).order_group;
        if (group == 0 || is_sequence()) return true;
        for (std::size_t& next = unchecked_[group]; next < i; ++next)
            if (message(next).order_group == group && !is_over(next)) return false;
        return true;
    }

    /// The batch's answers arrive only at its end, so a message whose handler did not run is looked up.
    bool is_over(std::size_t i) {
        if (steps_[i] != Step::none) return steps_[i] == Step::applied;
        const auto id = state_.engine.trace_id(state_.operation, items_[i].request);
        if (!id) return id.error().kind() == ErrorKind::rejected_input;
        if (trace_ids_.empty()) trace_ids_.resize(items_.size());
        for (std::size_t other = 0; other < items_.size(); ++other) {
            if (steps_[other] != Step::applied || message(other).body != message(i).body) continue;
            if (trace_ids_[other].empty())
                if (auto own = state_.engine.trace_id(state_.operation, items_[other].request))
                    trace_ids_[other] = *own;
            if (trace_ids_[other] == *id) return true;
        }
        const auto record = state_.engine.inspect(state_.operation, items_[i].request);
        if (record && *record && is_terminal((*record)->status)) return true;
        steps_[i] = Step::unfinished_elsewhere;  // so that it is looked up only once
        return false;
    }

    Decision later(std::size_t i, std::string_view reason, const Answer& answer) const {
        const RetryRules& retry = state_.retry;
        Decision decision{.reason = reason, .delay = retry.delay(tries_[i].delays)};
        // For "in progress", `retry_after` is the rest of the lease, and the owner usually finishes long before that.
        if (answer.outcome != Outcome::in_progress)
            decision.delay = std::min(std::max(decision.delay, answer.retry_after), retry.max_delay);
        if (answer.error) decision.detail = short_utf8(answer.error->text());
        return decision;
    }

    Decision failed(std::size_t i, const Answer& answer) const {
        const bool excused = tries_[i].excused;
        std::uint32_t failures = tries_[i].failures + 1;
        // The record also counts the times that an ordered message had to wait for its turn.
        const std::uint32_t spare = message(i).order_group != 0 ? crash_allowance / 2 : 0;
        if (!options_.detects_outages && !is_resent(message(i)) && answer.attempt > spare)
            failures = std::max(failures, answer.attempt - spare);
        const std::string text = answer.failure ? failure_text(state_.engine, answer.failure) : answer.message;
        const bool last_try =
            excused ? tries_[i].excused_failures + 1 >= max_excused_failures() : failures >= state_.retry.max_attempts;
        if (last_try || admin::has_steps(state_.operation)) {
            const auto record = state_.engine.inspect(state_.operation, items_[i].request);
            const Aftermath left = Aftermath::of(record ? *record : std::nullopt);
            if (last_try || left.step_is_held) return park_for(left.reason(), text);
        }
        return {.reason = "failed",
                .detail = short_utf8(text),
                .delay = state_.retry.delay(std::max(failures - 1, tries_[i].delays)),
                .failure = !excused};
    }

    Decision unknown(std::size_t i, const Answer& answer) const {
        // With `on-unknown: ask`, the resolver may know later.
        if (answer.retry_after.count() == 0 || tries_[i].failures + 1 >= state_.retry.max_attempts)
            return park_for("outcome-unknown",
                            answer.failure ? failure_text(state_.engine, answer.failure) : answer.message);
        Decision decision = later(i, "outcome-unknown", answer);
        decision.failure = true;
        return decision;
    }

    Decision finished(std::size_t i, const Answer& answer) const {
        if (answer.failure && !answer.rejected) {
            // A copy that shares the answer of an earlier message of the batch has not failed itself.
            return answer.handler_ran && !answer.joined ? failed(i, answer) : later(i, "in-progress", answer);
        }
        if (!answer.recorded && !answer.unprotected) return later(i, "unavailable", answer);
        if (!answer.rejected) return {.action = Action::acknowledge};
        if (telemetry::log_of(state_.engine).exception_text) return park_for("rejected", answer.response.body);
        return park_for("rejected", answer.failure ? failure_text(state_.engine, answer.failure) : std::string());
    }

    Decision mismatch(std::size_t i, const Answer& answer) const {
        // Another message may just have taken the trimmed form of this one's key.
        const MessageRequest again = request(i);
        if (again.error || again.request.headers != items_[i].request.headers) return later(i, "in-progress", answer);
        return park_for("mismatch", mismatch_text);
    }

    Decision decide(std::size_t i, const Answer& answer) const {
        if (!message(i).unreadable.empty()) return park_for("invalid", message(i).unreadable);
        if (steps_[i] == Step::out_of_turn) return {.reason = "order"};
        if (steps_[i] == Step::crashes && answer.failure) return park_for("poison", crashing_text);
        if (has_error_code(answer, "stopped")) return park_for("stopped", answer.error->message());
        if (is_left_unfinished(answer)) return failed(i, answer);
        switch (answer.outcome) {
            case Outcome::fresh:
            case Outcome::replayed: return finished(i, answer);
            case Outcome::duplicate: return {.action = Action::acknowledge};
            case Outcome::in_progress:
            case Outcome::fenced_off: return later(i, "in-progress", answer);
            case Outcome::mismatch: return mismatch(i, answer);
            case Outcome::outcome_unknown: return unknown(i, answer);
            case Outcome::unavailable:
            case Outcome::refused: break;
        }
        const std::string_view reason = answer.error ? reason_for_problem(problem_of_message(*answer.error)) : "";
        return reason.empty() ? later(i, "unavailable", answer) : park_for(reason, answer.error->text());
    }

    const Processor::State& state_;
    const BatchOptions& options_;
    std::span<const Try> tries_;
    std::optional<Error> lookup_error_;
    bool crashed_before_ = false;
    std::uint32_t failures_in_a_row_ = 0;
    std::vector<BatchItem> items_;
    std::vector<Step> steps_;
    std::vector<std::string> trace_ids_;  ///< computed when first needed
    std::unordered_map<std::uint64_t, std::size_t>
        unchecked_;  ///< by order group: the first index not known to be over
};

/// Runs one message, unless it has outlived its record or keeps crashing a handler with `claim: inside`.
Decision run_checked(const Processor::State& state, const Try& only, const BatchOptions& options) {
    const Message& message = *only.message;
    if (state.expiry.needs_check(only)) {
        MessageRequest made = state.requests.of(message);
        const auto request = made.error ? Result<Request>(*made.error) : std::move(made.request);
        if (auto decision = check_expiry(state.expiry, only, request, state.retry)) {
            decision->detail = short_utf8(decision->detail);
            return *std::move(decision);
        }
    }
    std::optional<admin::CrashCounter> counter;
    if (state.handler.runner() && message.redelivered && !is_resent(message)) {
        counter.emplace(state.engine, state.operation, state.requests.of(message).request);
        // The first delivery is not counted.
        if (counter->crashes() + 1 >= max_crashed_attempts) return park_for("poison", crashing_text);
    }
    return std::move(Batch(state, {&only, 1}, options).run().front());
}

/// Claims a message only after the result of the one before it is stored, so that a crash leaves one unknown at most.
std::vector<Decision> run_one_by_one(const Processor::State& state, std::span<const Try> tries,
                                     const BatchOptions& options) {
    std::vector<Decision> decisions(tries.size(), Decision{.reason = "order"});
    std::unordered_set<std::uint64_t> waiting_groups;
    const auto until = std::chrono::steady_clock::now() + sequence_time;
    for (std::size_t i = 0; i < tries.size() && !(options.stopping && options.stopping()); ++i) {
        const std::uint64_t group = tries[i].message->order_group;
        if (waiting_groups.contains(group)) continue;
        decisions[i] = run_checked(state, tries[i], options);
        // The loop must see a failure before more handlers run, to notice an outage.
        if ((options.claim_in_sequence || options.detects_outages) && decisions[i].handler == HandlerResult::failed)
            break;
        if (options.claim_in_sequence && std::chrono::steady_clock::now() >= until) break;
        if (group != 0 && decisions[i].action == Action::retry_later) waiting_groups.insert(group);
    }
    return decisions;
}

/// A consumer's defaults replace the general settings, which are usually meant for calls with a waiting client.
void set_consumer_defaults(Policy& policy, const Engine& engine) {
    if (policy.key == KeyRule() && !policy.key_generator)
        policy.key = "#headers['Idempotency-Key'] ?: #parameters['id']";
    if (!policy.key_required) policy.key_required = true;
    if (!policy.scope) policy.scope = Scope::caller;
    if (!policy.on_duplicate) policy.on_duplicate = OnDuplicate::refuse;
    if (!policy.on_finished) policy.on_finished = OnFinished::replay;
    if (!policy.on_store_failure) policy.on_store_failure = OnStoreFailure::deny;
    if (!policy.lease_max) {
        const auto general = base::parse_number<std::int64_t>(engine.setting("lock-renew.max-expire-millis"));
        policy.lease_max = std::max({milliseconds(std::chrono::minutes(30)), milliseconds(general.value_or(0)),
                                     policy.lease.value_or(milliseconds(0))});
    }
}

void count_decision(const Processor::State& state, const Message& message, const Decision& decision) {
    if (decision.reason == "order") return;
    state.metrics.messages[static_cast<telemetry::MessageAction>(decision.action)].add();
    if (decision.action != Action::dead_letter) return;
    const std::string record_id = record_id_of(decision.trace_id);
    telemetry::Event event{.level = telemetry::Level::warn,
                           .message = "a message is parked",
                           .operation = state.operation.name(),
                           .outcome = decision.reason,
                           .key_hash = record_id,
                           .detail = message.position,
                           .hint = "`nebis parked list` says more; see docs/messages.md"};
    if (state.log_limit.admit(event)) telemetry::log_of(state.engine).log.write(event);
}

}  // namespace

std::string_view Message::header(std::string_view name) const noexcept {
    for (auto one = headers.rbegin(); one != headers.rend(); ++one)
        if (base::equal_ignoring_case(one->name, name)) return one->value;
    return {};
}

std::string_view Message::parameter(std::string_view name) const noexcept {
    for (const Header& one : parameters)
        if (one.name == name) return one.value;
    return {};
}

Result<std::string> Message::text(std::string_view json_pointer) const {
    return Request{.content_type = content_type_of(*this), .body = body, .headers = headers}.text(json_pointer);
}

Result<Processor> Processor::make(const Engine& engine, std::string group, Policy policy, MessageHandler handler,
                                  RetryRules retry) {
    return make(engine, std::move(group), std::move(policy), std::move(handler), retry, {});
}

Result<Processor> Processor::make(const Engine& engine, std::string group, Policy policy, MessageHandler handler,
                                  RetryRules retry, std::string origin) {
    const auto refuse = [&](const char* what, const char* hint) {
        return Error(ErrorKind::misconfigured, "operation '" + policy.operation + "': " + what, {}, hint);
    };
    if (group.empty()) return refuse("the consumer has no group or queue", "name it; each has its own keys");
    set_consumer_defaults(policy, engine);
    // Registration looks only at the kind of handler.
    const Handler kind = handler.runner()
                             ? Handler::atomic(handler.runner(), [](const auto&, void*, auto&) { return Response{}; })
                             : Handler([](const Request&, Execution&) { return Response{}; });
    auto operation = engine.operation(policy, kind);
    if (!operation) return std::move(operation).error();
    if (operation->mode() == Mode::mark)
        return refuse("`mode: mark` would lose a message whose consumer crashes", "use `execute` or `atomic`");
    if (!origin.empty() && admin::has_keys_per_caller(*operation))
        if (auto registered = admin::register_origin(engine, *operation, origin); !registered)
            return registered.error();
    auto& metrics = telemetry::consumer_metrics(engine, operation->name());
    return Processor(std::shared_ptr<const State>(new State{engine,
                                                            *operation,
                                                            {engine, *operation, std::move(group), std::move(origin)},
                                                            std::move(handler),
                                                            retry,
                                                            metrics}));
}

std::vector<Decision> Processor::process(std::span<const Try> batch) const { return process(batch, {}); }

std::vector<Decision> Processor::process(std::span<const Try> batch, const BatchOptions& options) const {
    const auto may_have_expired = [this](const Try& one) { return state_->expiry.needs_check(one); };
    // A handler with steps may return without finishing its message, so the next one must wait for the answer.
    const bool together = batch.size() > 1 && !admin::has_steps(state_->operation) &&
                          (options.claim_together || options.claim_in_sequence || state_->handler.runner()) &&
                          std::ranges::none_of(batch, may_have_expired);
    std::vector<Decision> decisions =
        together ? Batch(*state_, batch, options).run() : run_one_by_one(*state_, batch, options);
    for (std::size_t i = 0; i < batch.size(); ++i) {
        const Message& message = *batch[i].message;
        if (decisions[i].action != Action::retry_later) state_->expiry.finished(message);
        if (decisions[i].action == Action::dead_letter) decisions[i].trace_id = find_trace_id(*this, message);
        count_decision(*state_, message, decisions[i]);
    }
    return decisions;
}

std::vector<Decision> Processor::process(std::span<const Message> batch) const {
    std::vector<Try> tries;
    tries.reserve(batch.size());
    for (const Message& message : batch) tries.push_back({&message});
    return process(tries);
}

Decision Processor::process(const Message& message) const { return process(std::span(&message, 1)).front(); }

Request Processor::request(const Message& message) const { return state_->requests.of(message).request; }

Result<void> Processor::save_offsets() const { return state_->expiry.save(); }

const std::string& Processor::group() const noexcept { return state_->requests.group(); }
const Engine& Processor::engine() const noexcept { return state_->engine; }
const Operation& Processor::operation() const noexcept { return state_->operation; }

Processor BindingProcessor::make(const Engine& engine, const Operation& operation, std::string group) {
    const auto no_handler = [](const Message&) { throw NotExecuted("the program runs this handler itself"); };
    auto& metrics = telemetry::consumer_metrics(engine, operation.name());
    return Processor(std::shared_ptr<const Processor::State>(
        new Processor::State{engine, operation, {engine, operation, std::move(group)}, no_handler, {}, metrics}));
}

ExpiryGuard& BindingProcessor::expiry(const Processor& processor) { return processor.state_->expiry; }

const std::string& BindingProcessor::origin(const Processor& processor) { return processor.state_->requests.origin(); }

void BindingProcessor::count(const Processor& processor, const Message& message, const Decision& decision) {
    count_decision(*processor.state_, message, decision);
}

}  // namespace nebis::messaging
