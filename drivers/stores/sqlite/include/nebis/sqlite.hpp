// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/fwd.hpp"
#include "nebis/store.hpp"

#include <sqlite3.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

/// A store in a SQLite file, with no server. Threads and processes on one machine can share the file, but not over a
/// network file system. It uses the write-ahead log and, by default, `synchronous=FULL`.
namespace nebis::sqlite {

enum class Synchronous : std::uint8_t {
    full,    ///< a commit is on disk when it returns
    normal,  ///< much faster; a *machine* crash may lose the last commits, but a process crash cannot
};

struct Options {
    /// The database file. Its folder must exist and be writable. SQLite adds `-wal` and `-shm` files, and Nebis adds a
    /// `-stall` file that records when the write lock was last held for a long time.
    std::string path;
    Synchronous synchronous = Synchronous::full;
    /// The longest wait for the file's write lock. A call's deadline may be earlier.
    std::chrono::milliseconds busy_timeout{5000};
    std::size_t connections = 4;              ///< the pool size for `atomic` and `borrow`
    bool create_schema = false;               ///< create a missing file and tables when the store is verified or opened
    std::function<StoreMillis()> clock = {};  ///< for tests; empty: the system clock
    std::string vfs = {};                     ///< for tests; empty: SQLite's default
};

namespace detail {
class File;
}

/// One SQLite file, shared by its record tables, its `atomic` operations and your own queries. It opens on first use.
/// **Threads**: safe. **Lifetime**: a copyable handle; the connections live as long as any copy, store or runner.
class Database {
public:
    explicit Database(Options options);
    explicit Database(std::string path) : Database(Options{.path = std::move(path)}) {}

    /// The file of one of the engine's data sources, for `atomic` handlers. An empty name means the default one.
    /// **Errors**: `misconfigured` if there is no such data source or its driver is not `sqlite`.
    static Result<Database> open(const Engine& engine, std::string_view data_source = {});

    const std::string& path() const noexcept;

    /// Borrows a connection for your own queries until the last copy of the pointer is destroyed. It cannot commit
    /// while an `atomic` body runs on the same thread.
    /// **Time**: waits until the deadline for a free connection. **Errors**: `overloaded`, or the error from opening
    /// the file.
    Result<std::shared_ptr<sqlite3>> borrow(Deadline deadline) const;

    const std::shared_ptr<detail::File>& file() const noexcept { return file_; }  ///< internal

private:
    std::shared_ptr<detail::File> file_;
};

/// Returns the store for this table. `verify` and `open` refuse a name that is not [a-z0-9_]{1,63}.
std::shared_ptr<Store> store(const Database& database, std::string table = "idempotent_record");
inline std::shared_ptr<Store> store(Options options, std::string table = "idempotent_record") {
    return store(Database(std::move(options)), std::move(table));
}

/// Registers the store driver "sqlite" and its settings. Data sources with the same path share one writer queue.
void add_to(Drivers& drivers);

/// Returns the transaction runner of this file.
std::shared_ptr<TransactionRunner> runner(const Database& database);

/// Binds a body to this file. It is called as `body(request or arguments…, sqlite3*, Execution&)` and must write its
/// whole effect through that connection, so that the effect and the record commit together. It must not end the
/// transaction or call another protected operation on the same file.
template <class Body>
Atomic<sqlite3*, std::decay_t<Body>> atomic(const Database& database, Body&& body) {
    return {runner(database), std::forward<Body>(body)};
}

/// For code that manages its own transaction: finishes the record through `transaction`, so that it commits or rolls
/// back with the effect. The transaction must have been opened with BEGIN IMMEDIATE.
/// **Errors**: roll back after the code "fenced-off" (another attempt owns the record). `misconfigured` if no
/// transaction is open.
Result<void> finish_in(const Execution& execution, sqlite3* transaction, const Response& response,
                       const FinishIn& how = {});

}  // namespace nebis::sqlite
