// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/store.hpp"

namespace nebis::runtime {

/// Asks the coordinator of a `hooked` operation for the outcome of an UNKNOWN record's transaction. Never throws.
Resolution ask_coordinator(TransactionHooks& hooks, const Record& record);

/// Reports to a CommitObserver that the record of this transaction is stored as SUCCESS. `hooks` may be null.
void report_recorded(TransactionHooks* hooks, std::string_view transaction) noexcept;

}  // namespace nebis::runtime
