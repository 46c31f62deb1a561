// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/transfer_store.hpp"

namespace nebis::protocol {

/// The two methods of TransferSession that steps need, for the admin session of a store that cannot be copied.
class RecordRewriter {
public:
    virtual ~RecordRewriter() = default;
    virtual Result<std::vector<Record>> get_records(RecordArea area, std::span<const std::string> trace_ids,
                                                    Deadline deadline) = 0;
    virtual Result<bool> replace_record(const Record& seen, const Record& record, Deadline deadline) = 0;
};

}  // namespace nebis::protocol
