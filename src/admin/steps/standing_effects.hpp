// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"

#include <functional>

/// Keeps the effects of a request's steps listed when an operator ends that request.
namespace nebis::admin {

inline bool has_open_steps(const RecordView& view) { return view.progress && !is_final(view.record.status); }

inline bool is_failure(const Resolution& resolution) {
    return resolution.kind == Resolution::Kind::refused || resolution.response.status >= 400;
}

/// Runs `end`, which makes a request fail or deletes it, and returns whether it did. The steps that may have had an
/// effect are listed as standing before that, so a crash can only leave an entry too many.
Result<bool> end_with_effects_listed(Admin::State& state, const Fleet& fleet, RecordView view,
                                     const std::function<Result<bool>()>& end);

}  // namespace nebis::admin
