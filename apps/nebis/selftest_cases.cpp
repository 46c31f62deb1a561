// SPDX-License-Identifier: Apache-2.0
#include "selftest_cases.hpp"

#include "nebis/detail/defaults.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <random>
#include <thread>
#include <utility>

namespace nebis::app {
namespace {

using std::chrono::milliseconds;

/// The key comes from a header, an expression, marked fields or the whole request, as it would in a real service.
struct Typical {
    const char* name;
    KeyRule key;
    const char* number;                ///< the JSON member that identifies a business request
    std::optional<Claim> atomic = {};  ///< empty: `mode: execute`
};

std::vector<Typical> typical(bool with_atomic) {
    std::vector<Typical> all{{"createOrder", header(nebis::detail::default_key_header), "cart"},
                             {"paymentCallback", KeyRule("#request.paymentNo"), "paymentNo"},
                             {"refund", fields({"/refundNo"}), "refundNo"},
                             {"deductStock", KeyRule("#request.orderId + ':' + #request.sku"), "orderId"},
                             {"grantPoints", all_parameters(), "event"}};
    if (with_atomic) {
        all.push_back({"atomicBefore", header(nebis::detail::default_key_header), "transfer", Claim::before});
        all.push_back({"atomicInside", header(nebis::detail::default_key_header), "transfer", Claim::inside});
    }
    return all;
}

Policy policy_of(const Typical& one) {
    Policy policy;
    policy.operation = std::string("selftest/") + one.name;
    policy.key = one.key;
    policy.mode = one.atomic ? Mode::atomic : Mode::execute;
    if (one.atomic) policy.claim = *one.atomic;
    policy.enforcement = Enforcement::enforce;
    policy.on_duplicate = OnDuplicate::refuse;
    policy.on_finished = OnFinished::replay;
    policy.on_unknown = OnUnknown::hold;
    policy.on_store_failure = OnStoreFailure::deny;
    // A short retention, so that clean-up soon removes the records if the program is killed.
    policy.retention = std::chrono::minutes(10);
    policy.longest_retry = milliseconds(1'000);
    return policy;
}

/// Counts the handler's effects in one situation and builds its responses.
struct World {
    std::atomic<int> effects{0};
    Response done() { return {201, {}, "effect " + std::to_string(++effects), false}; }
};

std::string said(const Answer& answer) {
    std::string text(to_string(answer.outcome));
    if (answer.unprotected) text += ", unprotected";
    if (answer.error) text += " (" + answer.error->text() + ")";
    return text;
}

/// An attempt releases its lock shortly after it has answered. Repeats `step` while its result says that the lock is
/// still held, as a client would.
template <class Step, class IsHeld>
auto after_lock_release(Step step, IsHeld is_held) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    auto result = step();
    while (is_held(result) && std::chrono::steady_clock::now() < until) {
        std::this_thread::sleep_for(milliseconds(5));
        result = step();
    }
    return result;
}

bool lock_is_held(const Result<bool>& result) { return !result && result.error().code() == "lock-held"; }

/// An engine, and the runner of its `atomic` handlers if its store has one.
struct Instance {
    Engine engine;
    std::shared_ptr<TransactionRunner> runner;
};

Result<Instance> open_instance(const Stage& stage) {
    auto engine = stage.open();
    if (!engine) return std::move(engine).error();
    if (!stage.runner) return Instance{*std::move(engine), nullptr};
    auto runner = stage.runner(*engine);
    if (!runner) return std::move(runner).error();
    return Instance{*std::move(engine), *std::move(runner)};
}

/// Runs one operation in one situation, and keeps the first failure.
class Play {
public:
    Play(const Stage& stage, const Instance& one, const Instance& other, const Typical& what, Request request)
        : stage_(stage), one_(one), other_(other), what_(what), request_(std::move(request)) {}

    Result<void> prepare() {
        auto at_one = one_.engine.operation(policy_of(what_));
        if (!at_one) return std::move(at_one).error();
        auto at_other = other_.engine.operation(policy_of(what_));
        if (!at_other) return std::move(at_other).error();
        at_one_ = *std::move(at_one);
        at_other_ = *std::move(at_other);
        return {};
    }

    void normal() { ran_with(one_, at_one_, "the request"); }

    void double_click() {
        const Answer first = ran_with(one_, at_one_, "the first click");
        replayed_with(one_, at_one_, first, "the second click");
        replayed_with(other_, at_other_, first, "a click that reaches another instance");
    }

    void after_failure() {
        const Answer failed =
            run(one_, at_one_, []() -> Response { throw NotExecuted("selftest: surely nothing happened"); });
        expect(failed.outcome == Outcome::fresh && failed.failure, "the failure", failed);
        const Answer retry = resend(other_, at_other_);
        expect(ran(retry), "the retry", retry);
        replayed_with(one_, at_one_, retry, "one more retry");
    }

    void after_timeout() {
        const Answer lost = run(one_, at_one_, [this]() -> Response {
            world_.done();
            throw OutcomeUnknown("selftest: no answer came back");
        });
        expect(lost.outcome == Outcome::fresh && lost.failure, "the time-out", lost);
        const Answer retry = resend(other_, at_other_);
        expect(retry.outcome == Outcome::outcome_unknown, "the retry", retry);
        const Response truth{201, {}, "effect 1", false};
        const auto settled = after_lock_release(
            [&] {
                return one_.engine.settle(
                    at_one_, request_, {.kind = Resolution::Kind::happened, .response = truth, .rows_repaired = true},
                    "selftest");
            },
            lock_is_held);
        if (!settled || !*settled) wrong("the outcome could not be settled");
        const Answer after = resend(other_, at_other_);
        expect(after.outcome == Outcome::replayed && after.response.body == truth.body, "a retry after that", after);
    }

    void concurrent() {
        constexpr int clients = 8;
        std::vector<Answer> answers(clients);
        std::vector<std::thread> threads;
        threads.reserve(clients);
        for (int i = 0; i < clients; ++i)
            threads.emplace_back([this, &answers, i] {
                answers[static_cast<std::size_t>(i)] =
                    i % 2 == 0 ? send(one_, at_one_, milliseconds(50)) : send(other_, at_other_, milliseconds(50));
            });
        for (auto& thread : threads) thread.join();
        int fresh = 0;
        for (const Answer& answer : answers) {
            fresh += answer.outcome == Outcome::fresh ? 1 : 0;
            expect(answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed ||
                       answer.outcome == Outcome::in_progress,
                   "one of several at once", answer);
        }
        if (fresh != 1) wrong(std::to_string(fresh) + " concurrent duplicates ran; expected 1");
    }

    /// Sends the retry from a new instance, which shares no memory or lock service connections with the first.
    void after_restart() {
        Answer first;
        {
            auto before = open_instance(stage_);
            if (!before) return wrong(before.error().text());
            auto operation = before->engine.operation(policy_of(what_));
            if (!operation) return wrong(operation.error().text());
            first = ran_with(*before, *operation, "the request");
        }
        auto after = open_instance(stage_);
        if (!after) return wrong(after.error().text());
        auto operation = after->engine.operation(policy_of(what_));
        if (!operation) return wrong(operation.error().text());
        replayed_with(*after, *operation, first, "the retry");
    }

    /// Ends a situation: checks that there was exactly one effect, and removes the record.
    Finding finding(const char* situation) {
        if (world_.effects != 1) wrong(std::to_string(world_.effects) + " effects instead of one");
        const auto gone =
            after_lock_release([&] { return one_.engine.purge(at_one_, request_, "selftest"); }, lock_is_held);
        if (!gone)
            wrong((purge_without_lock() ? "its record was removed only without the lock service: "
                                        : "its record could not be removed: ") +
                  gone.error().text());
        return {what_.name, situation, why_.empty() ? Finding::Verdict::passed : Finding::Verdict::failed, why_};
    }

private:
    bool purge_without_lock() const {
        if (!stage_.open_without_lock) return false;
        const auto engine = stage_.open_without_lock();
        if (!engine) return false;
        const auto operation = engine->operation(policy_of(what_));
        return operation && engine->purge(*operation, request_, "selftest").has_value();
    }

    /// An `atomic` body sends no statement of its own, so it needs no extra table or privilege.
    Answer run(const Instance& on, const Operation& operation, const std::function<Response()>& body) const {
        const Handler handler =
            what_.atomic ? Handler::atomic(on.runner, [body](const Request&, void*, Execution&) { return body(); })
                         : Handler([body](const Request&, Execution&) { return body(); });
        return on.engine.run(operation, request_, handler);
    }
    Answer send(const Instance& on, const Operation& operation, milliseconds takes = {}) {
        return run(on, operation, [this, takes] {
            if (takes.count() > 0) std::this_thread::sleep_for(takes);
            return world_.done();
        });
    }
    Answer resend(const Instance& on, const Operation& operation) {
        return after_lock_release([&] { return send(on, operation); },
                                  [](const Answer& answer) { return answer.outcome == Outcome::in_progress; });
    }
    static bool ran(const Answer& answer) {
        return answer.outcome == Outcome::fresh && !answer.failure && answer.recorded;
    }
    Answer ran_with(const Instance& on, const Operation& operation, const char* who) {
        Answer answer = send(on, operation);
        expect(ran(answer), who, answer);
        return answer;
    }
    void replayed_with(const Instance& on, const Operation& operation, const Answer& first, const char* who) {
        const Answer answer = resend(on, operation);
        expect(answer.outcome == Outcome::replayed && answer.response == first.response, who, answer);
    }
    void expect(bool right, const char* who, const Answer& answer) {
        if (!right) wrong(std::string(who) + " got: " + said(answer));
    }
    void wrong(std::string what) {
        if (why_.empty()) why_ = std::move(what);
    }

    const Stage& stage_;
    const Instance& one_;
    const Instance& other_;
    const Typical& what_;
    const Request request_;
    Operation at_one_, at_other_;
    World world_;
    std::string why_;
};

struct Situation {
    const char* name;
    void (Play::*play)();
    bool needs_kept;
};
constexpr Situation situations[] = {
    {"normal", &Play::normal, false},
    {"double click", &Play::double_click, false},
    {"retry after failure", &Play::after_failure, false},
    {"retry after time-out", &Play::after_timeout, false},
    {"concurrent", &Play::concurrent, false},
    {"after restart", &Play::after_restart, true},
};

Request request_of(const Typical& what, const std::string& number) {
    Request request;
    request.method = "POST";
    request.path = std::string("/selftest/") + what.name;
    request.content_type = "application/json";
    request.principal = "nebis-selftest";
    request.headers = {{nebis::detail::default_key_header, "\"" + number + "\""}};
    request.body = std::string("{\"") + what.number + "\":\"" + number + R"(","sku":"A-1","amount":"9.90"})";
    return request;
}

/// Returns a random value, so that no earlier run has used the key.
std::string fresh_number() {
    static std::random_device chance;
    return "selftest-" + std::to_string(chance()) + "-" + std::to_string(chance()) + "-" + std::to_string(chance());
}

}  // namespace

Result<std::vector<Finding>> play_typical(const Stage& stage) {
    auto one = open_instance(stage);
    if (!one) return std::move(one).error();
    auto other = stage.kept ? open_instance(stage) : one;
    if (!other) return std::move(other).error();
    std::vector<Finding> findings;
    const auto all = typical(one->runner != nullptr);
    for (const Typical& what : all) {
        for (const auto& [name, play, needs_kept] : situations) {
            if (stage.interrupted && *stage.interrupted) return findings;
            // An `atomic` body that throws is rolled back, so its outcome is never unknown.
            if (what.atomic && play == &Play::after_timeout) continue;
            if (needs_kept && !stage.kept) {
                findings.push_back(
                    {what.name, name, Finding::Verdict::not_asked, "the store keeps no records across a restart"});
                continue;
            }
            Play situation(stage, *one, *other, what, request_of(what, fresh_number()));
            if (auto ready = situation.prepare(); !ready) {
                if (!what.atomic || ready.error().kind() != ErrorKind::misconfigured) return std::move(ready).error();
                // The configuration rules this kind of operation out, so no service can register one either.
                findings.push_back({what.name, name, Finding::Verdict::not_asked, ready.error().text()});
                continue;
            }
            (situation.*play)();
            findings.push_back(situation.finding(name));
        }
    }
    return findings;
}

}  // namespace nebis::app
