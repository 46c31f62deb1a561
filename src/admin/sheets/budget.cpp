// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/budget.hpp"

#include "admin/sheets/decoding.hpp"

namespace nebis::bulk {
namespace {

// Upper estimates for the table, the search for mentions, the balance and the plan together.
// tests/admin/workbooks_test.py measures them in a gateway.
constexpr std::size_t memory_per_row = 900, memory_per_cell = 56, memory_per_byte = 8;

}  // namespace

Result<void> TableBudget::take(std::size_t more_rows, std::size_t more_cells, std::size_t more_bytes) {
    if (more_cells > cells || more_bytes > bytes) return exceeded();
    auto taken = take_memory(more_rows * memory_per_row + more_cells * memory_per_cell + more_bytes * memory_per_byte);
    if (!taken) return taken;
    cells -= more_cells;
    bytes -= more_bytes;
    return {};
}

Result<void> TableBudget::take_memory(std::size_t more) {
    if (more > memory)
        return bad_input("the file needs more memory than this server can spare",
                         "use `nebis records` or `nebis dashboard`, or export fewer columns or a shorter time range")
            .with_code("too-large");
    memory -= more;
    return {};
}

Error TableBudget::exceeded() {
    return bad_input("the file has more than 32 MiB of text or 4 million cells", "export a shorter time range");
}

Error memory_is_short() {
    return bad_input("memory is short", "give the process more memory, or take a shorter time range")
        .with_code("too-large");
}

}  // namespace nebis::bulk
