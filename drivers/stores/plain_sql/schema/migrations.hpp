// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"

namespace nebis::plain_sql {

/// Creates the missing tables, and the admin objects if the user may. Several instances can call it at the same time.
Result<void> create_missing_tables(Database& database, Deadline deadline);

}  // namespace nebis::plain_sql
