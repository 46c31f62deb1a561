// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "transaction.hpp"

/// The checks at start-up. Each throws `misconfigured` with the remedy.
namespace nebis::plain_sql {

/// The server must be a writable primary with a correct clock, and commit durably. Returns warnings.
std::vector<std::string> check_server(Transaction& transaction);

/// The tables must match the schema files, and the user must have the privileges that requests need.
void check_tables(Transaction& transaction);

}  // namespace nebis::plain_sql
