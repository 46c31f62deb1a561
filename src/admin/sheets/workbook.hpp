// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/table.hpp"
#include "admin/sheets/zip.hpp"

#include <vector>

namespace nebis::bulk {

/// Also true for the other documents of an office suite, which `read_workbook` refuses.
bool is_workbook(const std::vector<ZipEntry>& parts);

/// Reads the sheets of an .xlsx workbook (ECMA-376, part 1, section 18). A formula reads as its saved result.
/// **Errors**: `rejected_input` "invalid".
Result<std::vector<Table>> read_workbook(const std::vector<ZipEntry>& parts, TableBudget& budget);

}  // namespace nebis::bulk
