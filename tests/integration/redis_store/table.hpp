// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drivers/stores/redis/names.hpp"
#include "nebis/redis_store.hpp"
#include "support/record_table.hpp"
#include "support/redis_server.hpp"
#include "support/redis_users.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace nebis::test {

inline redis::StoreOptions store_at(const std::string& address, const std::string& table = RecordTable::fresh_name()) {
    redis::StoreOptions options;
    options.servers.addresses = {address};
    options.servers.credentials = redis_store_user();
    options.servers.connect_timeout = std::chrono::seconds(10);
    options.table = table;
    options.require_durable_commits = false;
    return options;
}

/// As in a Cluster.
inline redis::StoreOptions spread_at(const std::string& address) {
    redis::StoreOptions options = store_at(address);
    options.buckets = redis::records::most_buckets;
    return options;
}

/// Where a number stands in a row; see drivers/stores/redis/row.hpp.
struct Column {
    std::size_t at, size;
};
namespace column {
constexpr Column format{0, 1}, status{1, 1}, version{2, 8}, attempts{10, 4}, lease{14, 8}, expire{22, 8}, update{30, 8},
    create{38, 8}, member{95, 8}, request_size{159, 4}, response_size{167, 4}, operation_size{171, 4};
}

inline void overwrite(const RedisServer& server, const std::string& row, Column column, std::uint64_t value) {
    std::string bytes;
    for (std::size_t left = column.size; left-- > 0;) bytes += static_cast<char>(value >> (8 * left));
    server.ask({"SETRANGE", row, std::to_string(column.at), bytes});
}

/// One session of a table, and where its rows lie.
class Table : public RecordTable {
public:
    explicit Table(const redis::StoreOptions& options)
        : RecordTable(redis::store(options).value(), options.table),
          names_(options.servers.key_prefix, options.table, std::max<std::size_t>(options.buckets, 1)) {}
    explicit Table(const RedisServer& server) : Table(store_at(server.address())) {}

    const redis::records::Names& names() const noexcept { return names_; }
    std::string row(std::string_view key) const { return names_.row(redis::records::member_of(key)); }
    std::string leases(std::string_view key) const { return names_.leases(bucket(key)); }
    std::string expiries(std::string_view key) const { return names_.expiries(bucket(key)); }
    std::string unknowns(std::string_view key) const { return names_.unknowns(bucket(key)); }
    std::string floor(std::string_view key) const { return names_.floor(bucket(key)); }

private:
    std::size_t bucket(std::string_view key) const { return names_.bucket_of(redis::records::member_of(key)); }

    redis::records::Names names_;
};

inline bool is(const Result<BeginOutcome>& out, BeginOutcome::Kind kind) { return out && out->kind == kind; }
inline bool acquired(const Result<BeginOutcome>& out) { return is(out, BeginOutcome::Kind::acquired); }

}  // namespace nebis::test
