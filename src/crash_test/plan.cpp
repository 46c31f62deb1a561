// SPDX-License-Identifier: Apache-2.0
#include "crash_test/plan.hpp"

#include <cstdio>

namespace nebis {

using crash_test::Plan;

CrashTest::CrashTest(Engine engine, Send request)
    : plan_(std::make_unique<Plan>(Plan{std::move(engine), std::move(request)})) {}
CrashTest::~CrashTest() = default;
CrashTest::CrashTest(CrashTest&&) noexcept = default;
CrashTest& CrashTest::operator=(CrashTest&&) noexcept = default;

CrashTest& CrashTest::effect(std::string name, Counter counter) {
    plan_->counters.push_back({std::move(name), std::move(counter), Plan::Expected::once});
    return *this;
}

CrashTest& CrashTest::optional_effect(std::string name, Counter counter) {
    plan_->counters.push_back({std::move(name), std::move(counter), Plan::Expected::at_most_once});
    return *this;
}

CrashTest& CrashTest::repeatable_effect(std::string name, Counter counter) {
    plan_->counters.push_back({std::move(name), std::move(counter), Plan::Expected::at_least_once});
    return *this;
}

CrashTest& CrashTest::unchanged(std::string name, Counter counter) {
    plan_->counters.push_back({std::move(name), std::move(counter), Plan::Expected::unchanged});
    return *this;
}

CrashTest& CrashTest::given(Send prepare) {
    plan_->prepare = std::move(prepare);
    return *this;
}

CrashTest& CrashTest::keys(std::function<std::string()> next) {
    plan_->next_key = std::move(next);
    return *this;
}

CrashTest& CrashTest::on_death(std::function<void()> restart) {
    plan_->on_death = std::move(restart);
    return *this;
}

CrashTest& CrashTest::forbid_operator() {
    plan_->forbids_operator = true;
    return *this;
}

CrashTest& CrashTest::allow_locks() {
    plan_->allows_locks = true;
    return *this;
}

CrashTest& CrashTest::timeout(std::chrono::milliseconds limit) {
    plan_->timeout = limit;
    return *this;
}

CrashReport CrashTest::run() const {
    if (plan_->counters.empty()) throw CrashTestFailure("The crash test needs a counter. Add one with effect().");
    if (plan_->timeout.count() <= 0 || plan_->timeout > std::chrono::hours(24))
        throw CrashTestFailure("The crash test's timeout must be between a millisecond and a day.");
    return crash_test::run_scenarios(*plan_);
}

void CrashTest::verify() const {
    const CrashReport report = run();
    if (!report.passed) throw CrashTestFailure(report.text());
    (void)std::fputs(report.text().c_str(), stdout);
}

}  // namespace nebis
