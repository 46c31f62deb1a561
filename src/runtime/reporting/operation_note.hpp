// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "nebis/admin.hpp"
#include "runtime/context/declared_values.hpp"
#include "runtime/context/old_keys.hpp"
#include "runtime/context/operation_state.hpp"

#include <string>
#include <vector>

/// Instances announce their operations, because an operator's tools cannot see a policy that is written in code.
namespace nebis::runtime {

inline constexpr std::string_view operation_topic = "operation";
/// By operation: the key rule with which an instance was last refused.
inline constexpr std::string_view refused_rule_topic = "refused-rule";

struct OperationNote {
    static OperationNote of(const config::Settings& global, const config::OperationSettings& settings);
    /// Also has what the program has declared about a registered operation, and its warnings.
    static OperationNote of(const config::Settings& global, const OperationState& operation);
    static OperationNote read(const Note& note);
    Note write() const;
    std::optional<ReturnValue> return_value() const;

    OperationInfo info;
    std::string lock;
    std::chrono::milliseconds local_cache{};
    std::size_t max_response_bytes = 0;
    bool sealed = false;
    ValueForm values = ValueForm::any;
    ValueDescription value_description = {};
    bool has_own_rows = false;
    std::optional<std::chrono::milliseconds> unknown_retention = {};
    OldKeyPeriod old_keys = {};
};

/// The key rule and the scope, in words.
std::string describe_key_rule(const config::OperationSettings& settings);
std::string describe_key_source(const KeyRule& rule);

Note refused_rule_note(const std::string& operation, const KeyRuleChange& change);
KeyRuleChange read_refused_rule(std::string_view text);

}  // namespace nebis::runtime
