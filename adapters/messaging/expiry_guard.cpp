// SPDX-License-Identifier: Apache-2.0
#include "expiry_guard.hpp"

namespace nebis::messaging {
namespace {

admin::LogPosition position_in_log(const LogOffset& place) {
    return {place.partition, place.offset, place.timestamp, place.in_order};
}

}  // namespace

bool ExpiryGuard::is_late_resend(const Message& message) const {
    if (!identify::parked_copy_may_have_run(message.header(reason_header))) return false;
    // A handler may have passed these headers on to another consumer's message.
    const std::string_view group = message.header(group_header);
    return group.empty() ? message.header(operation_header) == operation_.name() : group == group_;
}

Result<bool> ExpiryGuard::is_rewound(const Message& message) {
    if (!message.log_offset) return false;
    return history_.may_have_expired(position_in_log(*message.log_offset));
}

bool ExpiryGuard::needs_check(const Try& attempt) {
    if (attempt.forced) return false;
    if (is_late_resend(*attempt.message)) return true;
    const auto rewound = is_rewound(*attempt.message);
    return !rewound || *rewound;
}

Result<bool> ExpiryGuard::blocks(const Message& message, const Request& request) {
    auto suspect = is_late_resend(message) ? Result<bool>(true) : is_rewound(message);
    if (!suspect || !*suspect) return suspect;

    // The engine has its own answers for a message without a valid key, and for a damaged record.
    const auto trace_id = engine_.trace_id(operation_, request);
    if (!trace_id || trace_id->empty()) return false;
    const auto record = engine_.inspect(operation_, request);
    if (!record && record.error().kind() != ErrorKind::corrupt) return record.error();
    return record && !identify::record_decides(*record, operation_.retention());
}

void ExpiryGuard::finished(const Message& message) {
    if (message.log_offset) history_.add(position_in_log(*message.log_offset));
}

}  // namespace nebis::messaging
