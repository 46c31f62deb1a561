// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/bulk.hpp"

#include <cstddef>
#include <cstdint>

namespace nebis::bulk {

inline constexpr std::size_t max_csv_rows = 250'000, max_csv_cells = 4'000'000, max_csv_columns = 1'024;

/// What all tables of one file may hold together. **Errors**: `rejected_input`; nothing is taken then.
struct TableBudget {
    std::size_t cells = max_csv_cells, bytes = max_file_bytes, memory = SIZE_MAX;

    /// Also takes the memory that a plan needs for these rows, cells and bytes of text.
    Result<void> take(std::size_t more_rows, std::size_t more_cells, std::size_t more_bytes);
    Result<void> take_memory(std::size_t more);
    static Error exceeded();
};

/// For an allocation that has failed.
Error memory_is_short();

}  // namespace nebis::bulk
