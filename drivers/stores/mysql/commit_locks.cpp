// SPDX-License-Identifier: Apache-2.0
#include "commit_locks.hpp"

#include "base/digest.hpp"
#include "client/codec.hpp"
#include "idle_timeout.hpp"

namespace nebis::mysql {
namespace {

constexpr std::size_t commit_lock_digits = 24;

}  // namespace

void CommitLocks::add(RecordStatus status, const Owner& owner, std::string_view trace_id) {
    const auto written = std::to_string(static_cast<int>(status)).append(bytes_of(owner)).append(trace_id);
    taking_.append(",GET_LOCK('nebis!").append(base::to_hex(base::sha256(written)), 0, commit_lock_digits);
    taking_.append("',1)");
}

CommitLocks& CommitLocks::add(std::span<const BeginRequest> begins) {
    for (const BeginRequest& one : begins) add(one.status, one.owner, one.trace_id);
    return *this;
}

CommitLocks& CommitLocks::add(std::span<const FinishRequest> finishes) {
    for (const FinishRequest& one : finishes) add(one.status, one.new_owner.value_or(one.owner), one.trace_id);
    return *this;
}

void CommitLocks::write_commit(Script& script) const {
    script.open("DO 0").sql(taking_).close();
    mysql::write_commit(script);
}

void CommitLocks::write_assignment(Script& script) const {
    if (!taking_.empty()) script.sql(",@committing=CONCAT(0").sql(taking_).sql(")");
}

std::string_view durable_columns() {
    static const std::string columns = [] {
        const std::string name = "CONCAT('nebis!',LEFT(SHA2(CONCAT_WS('',status,owner,trace_id),256)," +
                                 std::to_string(commit_lock_digits) + "))";
        constexpr std::string_view status = "status";
        return std::string(record_columns)
            .replace(record_columns.find(status), status.size(),
                     "IF(IS_FREE_LOCK(" + name + ") OR (GET_LOCK(" + name + ",1) AND RELEASE_LOCK(" + name +
                         ")),status,'" + std::string(committing) + "')");
    }();
    return columns;
}

}  // namespace nebis::mysql
