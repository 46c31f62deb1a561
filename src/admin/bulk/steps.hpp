// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"
#include "nebis/bulk.hpp"

#include <algorithm>
#include <vector>

namespace nebis::bulk {

/// One record that a plan changes.
struct Step {
    RecordView view;  ///< as the plan saw it
    Row row;
    Resolution resolution = {};  ///< for `settle`
    bool unmentioned = false;    ///< it is freed because the file does not mention it
};

struct Plan::Steps {
    Verb verb = Verb::settle;
    std::vector<Step> all;  ///< sorted by table, operation and trace id
};

/// Null if the fleet no longer has the record's table.
inline Row with_state(Row row, Row::State state, std::string code, std::string message) {
    row.state = state;
    row.code = std::move(code);
    row.message = std::move(message);
    return row;
}

inline Row as_problem(Row row, std::string code, std::string message) {
    return with_state(std::move(row), Row::State::problem, std::move(code), std::move(message));
}

}  // namespace nebis::bulk
