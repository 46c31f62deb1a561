// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/backlog.hpp"
#include "nebis/lease_census.hpp"

/// Recovery, clean-up and counts. Every write is conditional, so several instances may run them at the same time.
namespace nebis::mongodb {

/// Leaves leases alone that end after `horizon`.
Result<std::vector<Record>> recover_records(Connection& connection, const RecoverRequest& request, StoreMillis horizon,
                                            Deadline deadline);
Result<std::size_t> clean_records(Connection& connection, std::size_t limit, Deadline deadline);
Result<Backlog> count_backlog(Connection& connection, Deadline deadline);
Result<Leases> count_leases(Connection& connection, Deadline deadline);

}  // namespace nebis::mongodb
