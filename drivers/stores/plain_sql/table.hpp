// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "locks.hpp"

namespace nebis::plain_sql {

/// New values for several rows. The first column is trace_id.
struct Changes {
    std::vector<std::string> columns;
    Rows rows = {};
    /// If this condition is false when the statement runs, the version becomes NULL and the statement fails.
    std::string guard = {};
};

/// The statements that read and write rows of a record table or its archive by key. Each takes a whole batch.
class Table {
public:
    explicit Table(Transaction& transaction) : Table(transaction, transaction.database().table) {}
    Table(Transaction& transaction, const std::string& name)
        : transaction_(transaction), dialect_(transaction.dialect()), quoted_(dialect_.quoted(name)) {}

    const std::string& quoted() const noexcept { return quoted_; }
    /// `record_columns` for a reader that acts on the result. The bodies are NULL unless `with_bodies` is true.
    std::string durable_columns(const std::string& with_bodies = "1 = 1") const;
    /// A request with another hash never sees the stored bodies, so they are not fetched for it.
    std::string columns_for(std::span<const BeginRequest> begins);
    std::string is_one_of(const std::string& column, const Keys& values);
    std::string select(const std::string& columns, const Keys& keys);
    /// An expression for the greatest version of any deleted record.
    std::string version_floor() const;

    /// Locks and returns the rows that exist and that no other transaction has locked.
    Rows lock(const std::string& columns, const Keys& keys);
    /// The transaction fails with a lock error if another one is inserting one of these keys.
    void insert(const Changes& changes);

    // The rest are for rows that this transaction has locked.
    void update(const Changes& changes);
    void copy_to_archive(const Keys& keys);
    /// Also raises the version floor.
    void remove(const Keys& keys, std::int64_t greatest_version);

    /// For PostgreSQL: the rows as a relation named `changed`.
    std::string relation(const Changes& changes);
    /// For the MySQL family: a query that fails at once if another transaction is inserting one of these keys.
    std::string probe(const Keys& keys);

private:
    /// An expression that has each row's own new value.
    std::string value_by_key(const Changes& changes, std::size_t column);

    Transaction& transaction_;
    const Dialect& dialect_;
    const std::string quoted_;
};

template <class Request>
Keys keys_of(std::span<const Request> requests) {
    Keys keys;
    for (const Request& request : requests) keys.push_back(request.trace_id);
    return keys;
}

/// The first value of each row.
Keys keys_of(const Rows& rows);

inline protocol::StoreTime time_of(const Value& micros) {
    return {number_of(micros) / 1000, static_cast<std::uint64_t>(number_of(micros))};
}

}  // namespace nebis::plain_sql
