// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "history.hpp"

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace nebis::torture {

struct OrderRow {
    std::string note;
    std::uint64_t fencing_token = 0;
};
struct TrailRow {
    std::string trace_id;
    proof::RowChange change;
};

/// The database itself, asked with its own client: its orders, and a trail of every committed write to the record
/// table, kept by triggers. **Errors**: all throw. **Threads**: one at a time.
class Witness {
public:
    virtual ~Witness() = default;
    struct Testimony {
        std::vector<OrderRow> orders;
        std::vector<TrailRow> trail;  ///< of each row in the order of its commits
    };
    /// What came since the last time, in one view: neither part is ahead of the other.
    virtual Testimony read() = 0;
    /// Rows that say so at the moment.
    virtual std::int64_t count(RecordStatus status) = 0;
    /// Records that nobody wrote since then, without UNKNOWN ones, which stay until somebody asks again.
    virtual std::int64_t records(StoreMillis last_written_before) = 0;
};

/// The tables must be there. These lay the trail.
std::unique_ptr<Witness> sqlite_witness(const std::string& file, bool with_orders = true);
std::unique_ptr<Witness> postgres_witness(const std::string& address, bool with_orders = true);
std::unique_ptr<Witness> mysql_witness(const std::string& address);
/// Reads what that Redis appends to its file. A FLUSHALL counts as if an operator had removed all rows.
std::unique_ptr<Witness> redis_witness(pid_t server);

/// Returns when that server has committed something; throws when it hasn't within 90 s.
void await_mysql_commit(const std::string& address);

/// What a row holds that the checker looks at, in this order.
inline constexpr const char* witnessed[] = {"status",      "version",      "owner", "lease_expire_time",
                                            "expire_time", "response_body"};

/// `old_status, …, new_response_body`.
inline std::string trail_columns() {
    std::string all;
    for (const std::string age : {"old_", "new_"})
        for (const std::string column : witnessed) all.append(all.empty() ? "" : ", ").append(age + column);
    return all;
}

}  // namespace nebis::torture
