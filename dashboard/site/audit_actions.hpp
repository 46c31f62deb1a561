// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace nebis::dashboard {

/// Consecutive entries of one action.
struct AuditAction {
    AuditEntry newest;
    std::string oldest_id;
    std::size_t entries = 0;
    std::map<std::string, std::size_t> actions = {}, results = {};  ///< the number of entries with each
};

struct AuditFilter {
    /// A part of the actor, source, reason, operation or record id of an entry, in any case. Or the key, request id or
    /// a business field of a record, whose entries are then listed singly.
    std::string text;
    std::string action;  ///< that of an entry
    std::string cursor;
    std::size_t limit = 50;
};

struct AuditActions {
    std::vector<AuditAction> actions;  ///< the newest first
    std::string next;                  ///< a page can be short or empty although this is set
};

/// **Errors**: those of `Admin::audit`.
Result<AuditActions> audit_actions(const Admin& admin, const AuditFilter& filter);

}  // namespace nebis::dashboard
