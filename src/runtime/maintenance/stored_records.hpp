// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/record_rewriter.hpp"
#include "runtime/backend/admin_client.hpp"

/// Reads and replaces records as they are stored, with their seals. **Errors**: `unsupported` if the store cannot.
namespace nebis::runtime {

template <class Value, class Work>
Result<Value> with_rewriter(AdminClient& table, const Work& work) {
    return table.run([&](AdminSession& session, Deadline deadline) -> Result<Value> {
        if (auto* const able = dynamic_cast<TransferSession*>(&session)) return work(*able, deadline);
        if (auto* const able = dynamic_cast<protocol::RecordRewriter*>(&session)) return work(*able, deadline);
        return Error(ErrorKind::unsupported,
                     "the store '" + std::string(table.store().name()) + "' cannot change a finished record", {},
                     "its driver does not implement nebis::TransferSession");
    });
}

inline Result<std::vector<Record>> get_stored_records(AdminClient& table, std::span<const std::string> trace_ids) {
    return with_rewriter<std::vector<Record>>(table, [&](auto& session, Deadline deadline) {
        return session.get_records(RecordArea::table, trace_ids, deadline);
    });
}

/// Returns false if the record has changed since it was `seen`.
inline Result<bool> replace_stored_record(AdminClient& table, const Record& seen, const Record& record) {
    return with_rewriter<bool>(
        table, [&](auto& session, Deadline deadline) { return session.replace_record(seen, record, deadline); });
}

}  // namespace nebis::runtime
