// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

/// Interrupts a request at each point that the engine sees, retries it, and counts its effects. It works with any test
/// framework. See docs/cpp/guide.md.
///
///     nebis::CrashTest(engine, [&](const std::string& key) { pay(key); })
///         .effect("charges", [&] { return bank.charges(); })
///         .verify();
///
/// It tries:
/// 1. A clean run, its repeat, and another request.
/// 2. A death before each protected call or step, at its start, at its end, and after its result is recorded.
/// 3. A failure at those points: a step throws `NotExecuted`, a commit or `finish_in` fails, or a result is lost.
/// 4. A second fault at each new point that a failure leads to, as in your `catch` blocks and undo steps.
///
/// At a death, the transaction rolls back, the leases end, and the request's thread stops. No `catch` block or
/// destructor of its callers runs until the retry is judged. So a mutex that you hold around a protected call stays
/// locked, and a server with one thread cannot answer. The verdict is then LOCKED, after the timeout. Only a step in an
/// `atomic` handler throws at its death, so that the transaction can roll back. No further step runs then.
///
/// Your memory and threads survive a death. So does Drogon's event loop, which commits a transaction that a handler has
/// opened itself. The report has a note if a counter changes after the handler has ended.
///
/// DOUBLED, LOST, STUCK and LOCKED fail the test. It leaves the requests' rows and finished records, and removes the
/// records that it has left open.
namespace nebis {

namespace crash_test {
struct Plan;
}

/// What a crash test found.
struct CrashReport {
    /// How a scenario ended, the worst first.
    enum class Verdict : std::uint8_t {
        doubled,         ///< an effect happened more often than in the clean run
        lost,            ///< the request ended without one of its effects
        stuck,           ///< no retry can finish the request
        locked,          ///< the dead attempt held a lock or a thread that the test needed
        needs_operator,  ///< the outcome is unknown until an operator settles it
        undone,          ///< the request was refused for good, and nothing of it remains
        ok,              ///< the effects are those of the clean run
    };
    struct Row {
        std::string scenario;  ///< such as "die before the commit of pay"
        std::string retry;     ///< what the retries got
        std::string effects;   ///< how each counter has changed, such as "orders=1 charges=2"
        Verdict verdict = Verdict::ok;
        std::string remedy = {};  ///< empty unless the cause is certain
    };

    bool passed = false;
    std::vector<Row> rows;           ///< all scenarios
    std::vector<std::string> notes;  ///< what the test could not see or try

    /// The report for a person. It leaves out the rows that are OK, and all but the first that is UNDONE.
    std::string text() const;
};

/// Thrown with the report of a failed test, or with the reason why the test cannot judge the request.
class CrashTestFailure : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// **Threads**: the request and the counters run on other threads. Nothing else may use the engine during the test.
class CrashTest {
public:
    using Send = std::function<void(const std::string& key)>;
    using Counter = std::function<double()>;

    /// `request` sends one request and waits for its answer; it may throw. The same key must make a retry, and a new
    /// key a new request.
    /// Let it throw if the client gets a failure, or the test cannot see a wrong answer. It may post to a route on the
    /// same engine; give that client a long timeout, no retries, and a new connection for each call.
    CrashTest(Engine engine, Send request);
    ~CrashTest();
    CrashTest(CrashTest&&) noexcept;
    CrashTest& operator=(CrashTest&&) noexcept;

    /// A number that each request changes by the same amount. Count the net result, such as charges minus refunds.
    CrashTest& effect(std::string name, Counter counter);
    /// An effect that may be lost but never doubled, such as a best-effort mail.
    CrashTest& optional_effect(std::string name, Counter counter);
    /// An effect that may be doubled but never lost.
    CrashTest& repeatable_effect(std::string name, Counter counter);
    /// A number that must end as it began. If all counters are of this kind, the request may be one that fails.
    CrashTest& unchanged(std::string name, Counter counter);

    /// Prepares each new request, as by filling a wallet.
    CrashTest& given(Send prepare);
    /// Makes the keys. The default is a random number that fits an `int`.
    CrashTest& keys(std::function<std::string()> next);
    /// Runs between each death and its retry. Reset there what the service keeps in memory, or change a price.
    CrashTest& on_death(std::function<void()> restart);
    /// Fails the test if a point needs an operator.
    CrashTest& forbid_operator();
    /// Accepts the verdict LOCKED. Those points are then not judged.
    CrashTest& allow_locks();
    /// Limits the wait for one request. The default is 30 seconds.
    CrashTest& timeout(std::chrono::milliseconds limit);

    /// Runs the test. **Errors**: throws `CrashTestFailure` if it cannot judge the request.
    [[nodiscard]] CrashReport run() const;
    /// Runs the test and prints its report. **Errors**: throws `CrashTestFailure` unless it passes.
    void verify() const;

private:
    std::unique_ptr<crash_test::Plan> plan_;
};

}  // namespace nebis
