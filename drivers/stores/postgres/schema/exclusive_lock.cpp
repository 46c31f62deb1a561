// SPDX-License-Identifier: Apache-2.0
#include "exclusive_lock.hpp"

#include "client/errors.hpp"

namespace nebis::postgres {

Result<bool> try_transaction_lock(Connection& connection, const std::string& key, Deadline deadline) {
    auto locked = connection.query("BEGIN; SELECT pg_try_advisory_xact_lock" + key + "::int", deadline);
    if (locked && locked->bytes(0, 0) == "1") return true;
    if (locked) locked = connection.query("ROLLBACK", deadline);
    if (locked) return false;
    connection.spend();
    return surely_not_applied(std::move(locked).error());
}

Result<bool> ExclusiveLock::try_take(Connection& connection, Deadline deadline) {
    if (!connection.pooled()) {
        auto locked = connection.query("SELECT pg_try_advisory_lock" + key_ + "::int", deadline);
        if (!locked) return surely_not_applied(std::move(locked).error());
        return locked->bytes(0, 0) == "1";
    }
    if (!holder_ || !holder_->usable()) {
        auto opened = Connection::open(options_, deadline);
        if (!opened) return std::move(opened).error();
        if (auto set = (*opened)->configure({"idle_in_transaction_session_timeout = 0"}, deadline); !set)
            return std::move(set).error();
        holder_ = *std::move(opened);
    }
    return try_transaction_lock(*holder_, key_, deadline);
}

Result<void> ExclusiveLock::release(Connection& connection, Deadline deadline) {
    auto released =
        holder_ ? holder_->query("ROLLBACK", deadline) : connection.query("SELECT pg_advisory_unlock" + key_, deadline);
    holder_.reset();
    if (!released) return surely_not_applied(std::move(released).error());
    return {};
}

}  // namespace nebis::postgres
