// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "transaction.hpp"

namespace nebis::plain_sql {

/// `quick_claim` for MySQL, which takes one statement at a time. The dialect must have `reads_without_settings`.
std::vector<std::size_t> mysql_claim(Transaction& transaction, std::span<const BeginRequest> in,
                                     std::span<Result<BeginOutcome>> out);

}  // namespace nebis::plain_sql
