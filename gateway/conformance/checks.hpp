// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "conformance/probe.hpp"

#include <cstdint>
#include <string>

/// One function for each behaviour that the rules ask for. A check passes only on evidence: if a server that ignores
/// keys could have sent the same responses, the verdict is `not_testable` or `fail`.
namespace nebis::gateway::conformance {

enum class Verdict : std::uint8_t { pass, fail, not_testable };

struct Judgement {
    Verdict verdict;
    std::string reason;  ///< printable ASCII
};

// Both profiles.
Judgement check_new_key(const Observations& seen);
Judgement check_replay(const Observations& seen);
Judgement check_error_replay(const Observations& seen);
Judgement check_concurrent_once(const Observations& seen);
Judgement check_other_caller(const Observations& seen);

// The IETF draft.
Judgement check_quoted_key(const Observations& seen);
Judgement check_concurrent_409(const Observations& seen);
Judgement check_mismatch_422(const Observations& seen);
Judgement check_mismatch_again(const Observations& seen);
Judgement check_missing_key_400(const Observations& seen);
Judgement check_documentation_links(const Observations& seen);
Judgement check_malformed_key(const Observations& seen);

// Stripe.
Judgement check_bare_key(const Observations& seen);
Judgement check_longest_key(const Observations& seen);
Judgement check_overlong_key(const Observations& seen);
Judgement check_optional_key(const Observations& seen);
Judgement check_replayed_header(const Observations& seen);
Judgement check_key_in_use(const Observations& seen);
Judgement check_should_retry(const Observations& seen);
Judgement check_idempotency_error(const Observations& seen);
Judgement check_401_not_saved(const Observations& seen);

}  // namespace nebis::gateway::conformance
