// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "transaction.hpp"

namespace nebis::plain_sql {

/// Inserts new keys, reads existing ones and commits, all in one message. The transaction must join its statements.
/// Returns the indexes of the requests that got no outcome and wrote nothing, such as those that take a record over.
std::vector<std::size_t> quick_claim(Transaction& transaction, std::span<const BeginRequest> in,
                                     std::span<Result<BeginOutcome>> out);

}  // namespace nebis::plain_sql
