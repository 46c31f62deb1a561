// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "history.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

/// The auditor: one pass over each key's history. It knows nothing of how Nebis works inside, only what must never be
/// seen from outside:
///
///   I1  at most one effect for each key and retention window; `atomic`: exactly one once a success was answered
///   I2  no success without its effect. With steps, I1 and I2 hold for each step
///   I3  all successes of one key are equal byte for byte
///   I4  an answer never holds another request's logical id
///   I5  versions grow, also over deletes; one (key, version) is one attempt
///   I6  a terminal answer or row never changes again inside its window, unless an operator changes it
///   I7  nobody writes a row that is another attempt's; the recorded success is that of the attempt with the effect
///   I8  nobody takes over while the lease lives; in `execute` nobody takes over what may have happened
///   I9  "not executed" means no effect
///   I10 at rest every row is final or UNKNOWN, and every client has a final answer; no row stays in progress for
///   longer
///       than its lease and a recovery, unless a fault strikes meanwhile
///   I11 UNKNOWN only where a fault struck
///   I12 another payload under a used key is never answered as success
///   I13 an answer that an operator removed is not given any more; what he was told is gone did go. One purge removes
///   one
///       record, and unless it is forced a final one: every other deletion breaks I6
///   I17 a resource that honours fencing tokens never meets an older attempt after a newer one
///   I0  nobody gets an answer that makes no sense
///
/// What concerns a run as a whole is in remains.hpp: I14 to I16.
namespace nebis::proof {

struct Violation {
    int invariant = 0;
    std::string key;
    std::string what;
};

/// **Time**: linear in the history of the key (sorting of its effects aside).
std::vector<Violation> check(const KeyHistory& history, const Circumstances& circumstances);

/// The keys whose record blocked retries by being UNKNOWN. They are figures, not violations. A key counts once, however
/// often its history is added.
class UnknownKeys {
public:
    /// Needs the history's `rows` and `started`. Where a retry simply runs an UNKNOWN record again (`atomic` and
    /// `at_least_once`), the record counts only if that is its last state.
    void add(const KeyHistory& history);
    /// `unknown=… never_started=…`
    std::string figures() const;

private:
    std::set<std::string> unknown_;
    std::set<std::string> never_started_;  ///< the handler of the attempt that became UNKNOWN did not start
};

/// The figures that a proof prints.
struct Verdict {
    std::size_t keys = 0;
    std::size_t answered = 0;  ///< keys with a final answer
    std::size_t doubled = 0;   ///< keys that break I1
    std::size_t lost = 0;      ///< keys that break I2
    std::size_t stuck = 0;     ///< keys that break I10
    std::vector<Violation> violations;
    bool clean() const noexcept { return violations.empty(); }
    void add(const KeyHistory& history, const Circumstances& circumstances);
};

}  // namespace nebis::proof
