// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/identify.hpp"

#include <string>
#include <string_view>

/// Decides how an operation identifies requests, given the key rule that is saved in its store.
///
/// The store holds one digest for each operation. Release 0.1.0 wrote the bare digest; operations that a later release
/// registered carry a suffix. An operation with a bare digest is "inherited": it may have records of 0.1.0. Its
/// digest stays bare, so that the fleet can roll back.
namespace nebis::identify {

struct RuleAgreement {
    IdentifyRules rules;
    std::string digest;  ///< the text that the store must hold for these rules; it starts with the rule's digest
    /// The operation uses the noise list of 0.1.0 although its configuration does not ask for it.
    bool inherits_noise = false;
};

/// For an operation that has no digest in its store yet.
RuleAgreement rules_for_new_operation(const IdentifyRules& configured);

/// For a new operation with `Policy::has_request_forms`. Its suffix says that no request has a key of an older form.
/// Only an instance of an earlier release with lowered `defaults` has made such keys anyway.
RuleAgreement rules_without_older_forms(const IdentifyRules& configured);

/// For an operation whose store holds `stored`. If the result's digest differs from that, the key rule has changed.
/// `noise_chosen`: the configuration sets `default-noise`.
RuleAgreement rules_for_known_operation(const IdentifyRules& configured, bool noise_chosen, std::string_view stored);

/// Without `key-rule-guard` no digest is stored, so any operation may have records of 0.1.0.
RuleAgreement rules_without_guard(const IdentifyRules& configured, bool noise_chosen);

}  // namespace nebis::identify
