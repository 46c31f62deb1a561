// SPDX-License-Identifier: Apache-2.0
#include "payload/step_marks.hpp"

#include "base/ascii.hpp"

namespace nebis::payload {

std::string StepMark::text() const {
    if (kind == Kind::open) return "steps:open";
    if (kind == Kind::stopped) return "steps:stopped";
    return (kind == Kind::held ? "steps:held:" : "steps:asked:") + step + ":" + trace_id;
}

std::optional<StepMark> StepMark::read(std::string_view outcome_ref) {
    if (outcome_ref == StepMark().text()) return StepMark();
    if (outcome_ref == "steps:stopped") return StepMark{Kind::stopped};
    if (base::next_piece(outcome_ref, ':') != "steps") return std::nullopt;
    const std::string_view kind = base::next_piece(outcome_ref, ':');
    if (kind != "held" && kind != "asked") return std::nullopt;
    const std::string_view step = base::next_piece(outcome_ref, ':');
    return StepMark{kind == "held" ? Kind::held : Kind::asked, std::string(step), std::string(outcome_ref)};
}

}  // namespace nebis::payload
