// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "crash_test/attempt.hpp"
#include "crash_test/plan.hpp"

namespace nebis::crash_test {

/// How each counter of a plan has changed.
using Counts = std::vector<double>;

/// What one scenario has shown.
struct Observation {
    std::vector<Fault> faults;
    std::vector<Point> points = {};  ///< of the first attempt
    bool met_all_faults = true;
    Reply first = {};
    std::vector<Reply> retries = {};
    std::optional<Counts> before_retry = {};  ///< unless the dead attempt held a lock
    std::optional<Counts> at_result = {};     ///< when the last handler had ended
    Counts effects = {};
    bool was_locked = false;

    bool dies_on_clean_path() const { return faults.size() == 1 && faults.front().dies; }
};

/// Compares a scenario with the clean run. It names a remedy only for a cause that the test has observed.
class Judge {
public:
    /// `clean` is the run without faults, and its repeat. **Errors**: throws `CrashTestFailure` if it shows nothing.
    Judge(const Plan& plan, const Observation& clean);

    /// Call it for each interrupted scenario, in the order of the points, before judging any.
    void learn_from(const Observation& seen);

    CrashReport::Row repeat(const Observation& clean) const;
    /// **Errors**: throws `CrashTestFailure` if the request has other effects than the first.
    CrashReport::Row another_request(const Observation& seen) const;
    CrashReport::Row interrupted(const Observation& seen) const;
    /// Returns a note for each effect that came after its handler had ended. No verdict, because an outbox does too.
    std::vector<std::string> late_changes(const Observation& seen) const;

private:
    using Verdict = CrashReport::Verdict;

    Verdict verdict_of(const Observation& seen) const;
    std::optional<std::size_t> doubled(const Counts& effects, bool is_open) const;
    std::optional<std::size_t> missing(const Counts& effects) const;
    bool has_effect(const Counts& effects) const;
    std::optional<Point> cause_of(std::size_t counter) const;
    std::string remedy_for_double(std::size_t counter, const Observation& seen) const;
    std::string remedy_for_loss(std::size_t counter, const Observation& seen) const;
    std::string text_of(const Counts& effects) const;
    CrashReport::Row row(std::string scenario, const Observation& seen, Verdict verdict) const;

    const Plan& plan_;
    Counts clean_;
    bool clean_run_fails_;
    bool clean_run_is_refused_;
    std::vector<std::pair<Point, Counts>> path_;  ///< what the deaths along the clean run's path have left
};

}  // namespace nebis::crash_test
