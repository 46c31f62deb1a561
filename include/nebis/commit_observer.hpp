// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace nebis {

/// TransactionHooks that keep evidence of their commits also derive from this class, to learn when they may delete it.
class CommitObserver {
public:
    virtual ~CommitObserver() = default;
    /// The record of this transaction is stored as SUCCESS, so recovery no longer needs `decision` for it. A crash can
    /// lose the call. It must not wait for a server.
    virtual void recorded(std::string_view transaction) noexcept = 0;
};

}  // namespace nebis
