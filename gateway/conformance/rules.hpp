// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "conformance/checks.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The checklists of `nebis conformance`, and their output.
namespace nebis::gateway::conformance {

enum class Level : std::uint8_t { must, should, advice };

struct Rule {
    std::string_view id;
    Level level;
    std::string_view text;
    Judgement judgement;
};

struct Checklist {
    std::string_view profile;  ///< "ietf" or "stripe"
    std::string_view title;
    std::vector<Rule> rules;

    /// Counts MUST and SHOULD rules only.
    int count(Verdict verdict) const;
    bool conforms() const { return count(Verdict::fail) == 0; }
};

std::vector<Checklist> judge(const Observations& seen);

std::string as_text(const std::vector<Checklist>& checklists);
/// `profile` is the one that decides the member `conforms`.
std::string as_json(const std::vector<Checklist>& checklists, std::string_view profile);

}  // namespace nebis::gateway::conformance
