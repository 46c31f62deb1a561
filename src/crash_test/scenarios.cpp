// SPDX-License-Identifier: Apache-2.0
// Sends the requests of a crash test: a clean run, then one scenario for each fault at each point of that run. A
// failure can lead the request onto another path, such as that of its undo steps, whose points then get a second fault.
#include "crash_test/judge.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <future>
#include <random>
#include <set>
#include <thread>

namespace nebis::crash_test {
namespace {

using runtime::CallStage;
using std::chrono::milliseconds;

constexpr std::size_t max_scenarios = 2000;
constexpr std::size_t max_failed_retries = 4;
constexpr milliseconds busy_pause{20};
/// Once a lock has been found, the test does not wait for the whole timeout at each further point.
constexpr milliseconds max_wait_after_lock{2000};

std::string text_of_current_exception() try { throw; } catch (const std::exception& failure) {
    return *failure.what() != '\0' ? failure.what() : "an exception without a message";
} catch (...) {
    return "an exception that is no std::exception";
}

/// One call of the user's function, on a thread of its own.
class Sending {
public:
    Sending(const Plan& plan, const std::string& key, std::vector<Fault> faults, std::function<void()> at_result = {})
        : plan_(plan), attempt_(std::make_shared<Attempt>(std::move(faults), std::move(at_result))) {
        plan.engine.core()->context()->probe.set(attempt_);
        thread_ = std::thread([this, key] {
            try {
                plan_.request(key);
                attempt_->request_ended({});
            } catch (...) {
                attempt_->request_ended(text_of_current_exception());
            }
        });
    }
    /// The thread uses the test's variables, so it cannot be left behind.
    ~Sending() {
        plan_.engine.core()->context()->probe.set(nullptr);
        attempt_->release();
        while (!attempt_->wait(plan_.timeout))
            (void)std::fputs("nebis: the crash test is still waiting for a request to end\n", stderr);
        thread_.join();
    }
    Sending(const Sending&) = delete;
    Sending& operator=(const Sending&) = delete;

    Attempt& attempt() const { return *attempt_; }

private:
    const Plan& plan_;
    const std::shared_ptr<Attempt> attempt_;
    std::thread thread_;
};

class Scenarios {
public:
    explicit Scenarios(const Plan& plan) : plan_(plan) {}

    CrashReport run() {
        const Observation clean = observe({});
        Judge judge(plan_, clean);
        CrashReport report;
        report.rows.push_back(judge.repeat(clean));
        const Observation second = observe({}, true);
        report.rows.push_back(judge.another_request(second));
        // Without working keys, every further row would only repeat that finding.
        if (std::ranges::any_of(report.rows, [this](const CrashReport::Row& row) { return fails_test(row); })) {
            notes_.insert("Not tried: any interruption, because requests go wrong without one.");
        } else {
            const std::vector<Observation> interrupted = interrupt(clean.points);
            for (const Observation& seen : interrupted) judge.learn_from(seen);
            for (const Observation& seen : interrupted) report.rows.push_back(judge.interrupted(seen));
        }
        report.passed = std::ranges::none_of(report.rows, [this](const auto& row) { return fails_test(row); });
        if (report.passed)
            for (std::string& note : judge.late_changes(second)) notes_.insert(std::move(note));
        report.notes.assign(notes_.begin(), notes_.end());
        report.notes.emplace_back(
            "Not tried: a death inside a handler's own code, copies at once, another user, a failing store, and a "
            "client that does not retry.");
        if (!plan_.on_death)
            report.notes.emplace_back(
                "Not tried: a loss of memory. Your variables survive, unless on_death() resets them.");
        return report;
    }

private:
    bool fails_test(const CrashReport::Row& row) const {
        using Verdict = CrashReport::Verdict;
        if (row.verdict == Verdict::locked) return !plan_.allows_locks;
        return row.verdict == Verdict::needs_operator ? plan_.forbids_operator : row.verdict < Verdict::locked;
    }

    std::vector<Observation> interrupt(const std::vector<Point>& clean_path) {
        std::vector<Observation> all;
        const auto try_faults = [&](const std::vector<Fault>& faults) {
            if (all.size() >= max_scenarios) {
                notes_.insert("Not tried: the scenarios after the first " + std::to_string(max_scenarios) + ".");
            } else if (Observation seen = observe(faults); seen.met_all_faults) {
                all.push_back(std::move(seen));
            } else {
                notes_.insert("Not tried: " + faults.back().text() + ", because that request took another path.");
            }
        };
        for (const Fault& fault : faults_on(clean_path)) try_faults({fault});
        for (std::size_t at = 0, first_faults = all.size(); at < first_faults; ++at) {
            if (all[at].faults.front().dies) continue;
            for (const Fault& second : faults_on(all[at].points))
                if (std::ranges::count(clean_path, second.point) == 0) try_faults({all[at].faults.front(), second});
        }
        return all;
    }

    std::vector<Fault> faults_on(const std::vector<Point>& path) {
        std::vector<Fault> faults;
        for (const Point& point : path) {
            if (point.stage == CallStage::before_claim && point == path.front()) continue;  // as if it was never sent
            const auto is_later_round = [&](const Point& other) {
                return other.operation == point.operation && other.round > point.round;
            };
            if (point.round >= 2 && std::ranges::any_of(path, is_later_round)) {
                notes_.insert("Not tried: the calls of " + point.operation + " between its second and its last.");
                continue;
            }
            if (point.stage == CallStage::own_commit) {
                faults.push_back({point, false});
                continue;
            }
            // Only unwinding through the caller's handler could roll its transaction back.
            if (point.kind.is_in_transaction && !point.kind.is_step)
                notes_.insert("Not tried: a death in " + point.operation + ", which runs inside an atomic handler.");
            else
                faults.push_back({point, true});
            const bool can_fail =
                point.stage == CallStage::end || (point.stage == CallStage::start && !point.kind.is_outermost);
            if (can_fail && (!point.kind.has_steps || point.kind.is_atomic)) faults.push_back({point, false});
        }
        return faults;
    }

    Observation observe(const std::vector<Fault>& faults, bool counts_at_result = false) {
        Observation seen = send_and_retry(faults, counts_at_result);
        remove_open_records();
        return seen;
    }

    /// They would alert an operator, and refuse a later start in `atomic` mode. A step comes before its request.
    void remove_open_records() {
        runtime::Core& core = *plan_.engine.core();
        for (; !records_.empty(); records_.pop_back()) {
            const auto target =
                runtime::RecordTarget::of(*core.context(), *records_.back().operation, records_.back().trace_id);
            const auto found = runtime::find_record(*target.store, target.trace_id);
            if (!found || !*found || is_final((*found)->status)) continue;
            const auto removed = runtime::purge_record(target, core.scheduler(), "made by a crash test", std::nullopt);
            if (!removed) notes_.insert("An open record of this test remains: " + removed.error().text());
        }
    }

    void note_records(const Attempt& attempt) {
        for (ClaimedRecord& record : attempt.records()) records_.push_back(std::move(record));
    }

    /// Does what a kill does to the servers and to the service.
    void complete_death(Attempt& attempt) const {
        if (const auto expired = attempt.expire_leases(); !expired)
            throw CrashTestFailure("The crash test cannot simulate a death: " + expired.error().text());
        const auto deadline = std::chrono::steady_clock::now() + plan_.timeout;
        while (attempt.release_steps_in_transactions())
            if (!attempt.wait(plan_.timeout) || std::chrono::steady_clock::now() > deadline) fail_for_timeout();
        if (plan_.on_death) plan_.on_death();
    }

    Observation send_and_retry(const std::vector<Fault>& faults, bool counts_at_result) {
        const std::string key = plan_.next_key ? plan_.next_key() : std::to_string(keys_(random_));
        if (plan_.prepare) plan_.prepare(key);
        const Counts before = read_counters(Counts(plan_.counters.size()));

        Observation seen{faults};
        std::mutex reading;
        std::deque<std::future<Counts>> readings;  // a counter may wait for a lock of the request
        const auto count_at_result = [&] {
            const std::lock_guard lock(reading);
            auto& counts = readings.emplace_back(std::async(std::launch::async, [&] { return read_counters(before); }));
            seen.at_result.reset();
            try {
                if (counts.wait_for(max_wait_after_lock) == std::future_status::ready) seen.at_result = counts.get();
            } catch (const CrashTestFailure&) {}  // the next reading reports it
        };
        const Sending first(plan_, key, faults, counts_at_result ? std::function(count_at_result) : nullptr);
        Attempt& attempt = first.attempt();
        if (!attempt.wait(plan_.timeout)) fail_for_timeout();
        seen.points = attempt.points();
        seen.met_all_faults = attempt.met_all_faults();
        seen.first = attempt.reply();
        note_records(attempt);
        if (attempt.has_died()) complete_death(attempt);

        const auto count = [&] {
            auto counts = std::async(std::launch::async, [&] { return read_counters(before); });
            await(attempt, seen,
                  [&](milliseconds limit) { return counts.wait_for(limit) == std::future_status::ready; });
            return counts.get();
        };
        if (Counts counts = count(); !seen.was_locked) seen.before_retry = std::move(counts);
        retry(key, attempt, seen);
        seen.effects = count();
        return seen;
    }

    void retry(const std::string& key, Attempt& first, Observation& seen) {
        const auto deadline = std::chrono::steady_clock::now() + plan_.timeout;
        for (std::size_t failures = 0; failures < max_failed_retries;) {
            const Sending again(plan_, key, {});
            await(first, seen, [&](milliseconds limit) { return again.attempt().wait(limit); });
            note_records(again.attempt());
            const Reply::Kind kind = seen.retries.emplace_back(again.attempt().reply()).kind;
            if (kind == Reply::Kind::failed) {
                ++failures;
            } else if (kind == Reply::Kind::in_progress && std::chrono::steady_clock::now() < deadline) {
                std::this_thread::sleep_for(busy_pause);
            } else {
                return;
            }
        }
    }

    /// Work that ends only after the dead attempt has been released was waiting for something that the attempt held.
    void await(Attempt& first, Observation& seen, const std::function<bool(milliseconds)>& wait) {
        const bool may_be_locked = first.has_died() && !seen.was_locked;
        if (wait(may_be_locked && has_found_lock_ ? std::min(plan_.timeout, max_wait_after_lock) : plan_.timeout))
            return;
        first.release();
        if (!may_be_locked || !wait(plan_.timeout)) fail_for_timeout();
        seen.was_locked = has_found_lock_ = true;
    }

    [[noreturn]] void fail_for_timeout() const {
        throw CrashTestFailure("The crash test cannot judge this request: it or a counter took longer than " +
                               std::to_string(plan_.timeout.count()) + " ms. Raise the limit with timeout().");
    }

    Counts read_counters(const Counts& since) const {
        Counts counts;
        for (const Plan::Counter& counter : plan_.counters) {
            try {
                counts.push_back(counter.read() - since[counts.size()]);
            } catch (...) {
                throw CrashTestFailure("The crash test cannot read '" + counter.name +
                                       "': " + text_of_current_exception());
            }
        }
        return counts;
    }

    const Plan& plan_;
    std::random_device random_;
    std::uniform_int_distribution<std::int32_t> keys_{100'000'000};
    std::set<std::string> notes_;
    std::vector<ClaimedRecord> records_;  ///< of the current scenario
    bool has_found_lock_ = false;
};

}  // namespace

CrashReport run_scenarios(const Plan& plan) { return Scenarios(plan).run(); }

}  // namespace nebis::crash_test
