// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/cluster.hpp"
#include "client/document.hpp"

#include <span>

namespace nebis::mongodb {

using Docs = std::vector<Doc>;

/// A command holds 16 MiB, which leaves this much for its statements.
inline constexpr std::size_t max_statement_bytes = std::size_t{15} << 20;

enum class ServerKind : std::uint8_t { standalone, member, router };
enum class Write : std::uint8_t { insert, update, remove };

struct Written {
    std::size_t matched = 0;                            ///< documents that were inserted, matched or deleted
    std::vector<std::pair<std::size_t, Doc>> failures;  ///< a statement's index and its write error
};

/// Sends commands to the primary, and connects when necessary. A write is never sent twice.
/// **Time**: every call returns by its deadline, apart from name lookups. **Threads**: one at a time.
class Connection {
public:
    explicit Connection(std::shared_ptr<Cluster> cluster) : cluster_(std::move(cluster)) {}
    ~Connection() { release(); }
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    const Cluster& cluster() const noexcept { return *cluster_; }
    const std::string& table() const noexcept { return cluster_->table(); }

    /// Waits for a primary. The other methods call it themselves.
    Result<void> select_server(Deadline deadline);
    ServerKind server_kind() const noexcept { return server_kind_; }

    /// Runs a command that changes nothing, by default in the store's database.
    Result<Doc> read(Doc command, Deadline deadline, const char* database = nullptr);
    /// The same for a command that returns a cursor, which is read to its end.
    Result<Docs> query(Doc command, Deadline deadline);
    /// Returns at most `limit` documents. An empty `order` or `fields` means any order or all fields.
    Result<Docs> find(std::string_view collection, const Doc& filter, const Doc& order, std::size_t limit,
                      Deadline deadline, const Doc& fields = {});
    Result<StoreMillis> now(Deadline deadline);

    /// Runs a command and waits until a majority has it in its journal.
    Result<Doc> change(Doc command, Deadline deadline, const char* database = nullptr);
    /// Runs independent statements in as few commands as possible.
    Result<Written> write_each(Write kind, std::string_view collection, std::span<const Doc> statements,
                               Deadline deadline);
    /// The same, but the failure of any statement is an error. Returns `Written::matched`.
    Result<std::size_t> write(Write kind, std::string_view collection, std::span<const Doc> statements,
                              Deadline deadline);
    Result<std::size_t> write(Write kind, std::string_view collection, const Doc& statement, Deadline deadline) {
        return write(kind, collection, std::span(&statement, 1), deadline);
    }

private:
    Result<void> acquire();
    void release() noexcept;
    Result<Doc> send(const Doc& command, const char* database, bool writes, Deadline deadline);

    const std::shared_ptr<Cluster> cluster_;
    Cluster::Pool pool_;
    mongoc_client_t* client_ = nullptr;
    mongoc_client_session_t* session_ = nullptr;  // a cursor belongs to the session that opened it
    std::uint32_t server_ = 0;
    ServerKind server_kind_ = ServerKind::member;
};

template <class T>
Result<void> without_value(const Result<T>& result) {
    return result ? Result<void>() : result.error();
}

}  // namespace nebis::mongodb
