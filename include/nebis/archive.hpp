// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

/// With an archive, clean-up moves expired final records to the table `<table>_archive` instead of deleting them. Nebis
/// does not look for keys there, so an archived key is free again, like a deleted one.
///
/// Each batch moves in one transaction, so after a crash every row is in exactly one of the two tables. UNKNOWN records
/// stay in the record table until they are settled.
namespace nebis {

struct ArchiveOptions {
    bool enabled = false;
    std::chrono::milliseconds after = std::chrono::days(7);   ///< time from a row's expiry until it is archived
    std::chrono::milliseconds keep = std::chrono::days(365);  ///< time from a row's expiry until it is deleted
};

}  // namespace nebis
