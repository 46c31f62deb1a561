// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run.hpp"

#include <span>
#include <string_view>
#include <vector>

namespace nebis::sim {

/// The text of every NEBIS_COVER in core's sources, as they were when this was built.
std::span<const std::string_view> all_marks();
/// Those that no run can reach, a reason for each group.
struct OutOfReach {
    std::vector<std::string_view> marks;
    std::string_view why;
};
std::span<const OutOfReach> marks_out_of_reach();
bool is_out_of_reach(std::string_view mark);
/// Which of them this process has passed.
void note_marks(Report& report);

}  // namespace nebis::sim
