// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <string_view>

namespace nebis::driver {

/// Implements `Store::finish_statement`. `table` is quoted, and `now` is an SQL expression for the store's clock in
/// milliseconds.
SqlStatement finish_update(const FinishRequest& request, std::string_view table, std::string_view now);

}  // namespace nebis::driver
