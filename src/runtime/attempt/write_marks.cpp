// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/write_marks.hpp"

#include "payload/record_details.hpp"
#include "payload/sealed_store.hpp"

namespace nebis::runtime {

bool is_unwritten(const Record& record, const Store& store) {
    return record.status == RecordStatus::unknown && record.outcome_ref.empty() &&
           !payload::without_seals(store).hold_mark().empty() && payload::read_details(record).marks_writes;
}

}  // namespace nebis::runtime
