// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/consumers/history.hpp"
#include "nebis/messaging.hpp"

namespace nebis::messaging {

/// Finds messages that may have run before and have no record any more: after a rewind, or a late resend.
/// **Threads**: safe.
class ExpiryGuard {
public:
    ExpiryGuard(const Engine& engine, const Operation& operation, const std::string& group)
        : engine_(engine), operation_(operation), group_(group), history_(engine, operation, group) {}

    /// True if the message may run only if `blocks` allows it. This is cheap, and false for an ordinary message.
    bool needs_check(const Try& attempt);
    /// True if the message must be parked as "expired". **Errors**: the store's.
    Result<bool> blocks(const Message& message, const Request& request);

    void finished(const Message& message);
    Result<void> save() { return history_.save(); }

private:
    bool is_late_resend(const Message& message) const;
    Result<bool> is_rewound(const Message& message);

    const Engine engine_;
    const Operation operation_;
    const std::string group_;
    admin::ConsumerHistory history_;
};

}  // namespace nebis::messaging
