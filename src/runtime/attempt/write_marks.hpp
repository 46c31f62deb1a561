// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

/// An attempt in `execute` mode may promise that none of its writes becomes durable without a mark on its record. The
/// promise is in the claim's details, which every claim of every release replaces. The mark is the store's hold mark,
/// and only a PROCESSING record takes it. So an UNKNOWN record with the promise and no mark has no effect, now or
/// later.
namespace nebis::runtime {

/// True for an UNKNOWN record with that promise and no mark. Only a read can show it: a begin may report a record as
/// UNKNOWN that it read before the mark committed.
bool is_unwritten(const Record& record, const Store& store);

}  // namespace nebis::runtime
