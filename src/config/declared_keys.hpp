// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/input/sources.hpp"

#include <deque>
#include <string>

/// Keys that drivers and adapters declare. They are checked by the same code as the rows of the table.
namespace nebis::config {

/// A row that validates values of `key`, which must outlive it. The row writes to `Target::operation`, so pass a
/// scratch object there.
Row row_of(const DriverKey& key);

/// The table of keys, extended by those of the adapters.
class KeyTree {
public:
    explicit KeyTree(const Drivers* drivers);
    KeyTree(const KeyTree&) = delete;
    KeyTree& operator=(const KeyTree&) = delete;

    const Slot& root() const noexcept { return rows_.empty() ? slots() : root_; }
    /// The adapters' rows, with whole paths. `unset` holds the default.
    const std::deque<Row>& adapter_rows() const noexcept { return rows_; }
    /// The row of a path with names filled in, such as "gateway.routes.pay.paths". Null if there is none.
    const Row* find_adapter_row(std::string_view path) const;

private:
    std::deque<DriverKey> keys_;
    std::deque<Row> rows_;
    Slot root_;
};

}  // namespace nebis::config
