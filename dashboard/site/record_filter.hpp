// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/input.hpp"
#include "nebis/admin.hpp"

namespace nebis::dashboard {

/// Reads the filter of a list or of an action on all matches. **Errors**: throws `Refusal`.
RecordFilter record_filter_of(const Input& input);

}  // namespace nebis::dashboard
