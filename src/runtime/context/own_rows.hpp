// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

/// A handler may write rows in a transaction of its own, beside an effect in another system. Finding that effect does
/// not show that the rows have committed, so a success needs the word of whoever settles the record.
namespace nebis::runtime {

/// For a record without a result. An operation `has_own_rows` if its program says so, or its handler is `atomic`.
bool may_lack_rows(bool has_own_rows, const Record& record) noexcept;

/// **Errors**: `rejected_input` "rows-missing".
Result<void> check_rows(bool rows_missing, const Resolution& resolution);

/// Applies that rule to a resolver's finding, and logs why the record stays unknown.
bool accepts_finding(const EngineContext& engine, const OperationState& operation, const Record& record,
                     const Resolution& finding);

}  // namespace nebis::runtime
