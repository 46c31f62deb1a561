// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checkpointer.hpp"
#include "file_identity.hpp"
#include "nebis/sqlite.hpp"
#include "statement.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace nebis::sqlite {

class Rows;

/// SQLite's `journal_size_limit`.
inline constexpr std::uintmax_t max_idle_log_bytes = 64 << 20;

/// One SQLite connection with its prepared statements. A deadline bounds its busy handler.
class Connection {
public:
    /// `create`: create the file if it is missing, and switch it to write-ahead logging.
    static Result<std::unique_ptr<Connection>> open(const Options& options, bool create, Deadline deadline);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    sqlite3* get() const noexcept { return handle_; }

    /// Sets when a wait for another connection's lock ends. SQLite's own timeout is a fixed duration and sleeps in
    /// steps of up to 100 ms.
    void wait_until(Deadline deadline) noexcept { wait_until_ = deadline; }

    /// Runs `sql` and returns the result code. `sqlite3_errmsg(get())` has the error text.
    int run(const char* sql) const noexcept;
    /// Retries until `wait_until`, because SQLite does not wait when several programs switch a new file at once.
    int switch_to_write_ahead_log();
    int begin_immediate();
    int begin_read();
    int commit();
    /// A savepoint around the handler's statements. `end_body` fails if the handler ended the transaction.
    int begin_body();
    int end_body(bool keep);
    void rollback() noexcept;  ///< does nothing if no transaction is open
    bool in_transaction() const noexcept { return sqlite3_get_autocommit(handle_) == 0; }

    /// False if the write-ahead log was deleted or replaced. Call it only after this connection has read the database:
    /// from then on, SQLite keeps the log until the connection is closed.
    bool has_its_log() noexcept { return log_.unchanged(sqlite3_filename_wal(sqlite3_db_filename(handle_, "main"))); }

    /// The statements of one record table, prepared at the first call.
    Result<Rows*> rows(const std::string& table);

    /// Installs hooks that refuse a commit unless it is allowed and that record rollbacks. For connections that run
    /// application code.
    void guard() noexcept;
    bool guarded() noexcept;  ///< false if the application replaced the hooks
    void allow_commit(bool allowed) noexcept { commit_allowed_ = allowed; }
    bool rolled_back() const noexcept { return rolled_back_; }
    void forget_rollback() noexcept { rolled_back_ = false; }

    /// Marks the connection as unusable, after an error that may have left it in any state.
    void spend() noexcept { spent_ = true; }
    bool spent() const noexcept { return spent_; }

private:
    explicit Connection(sqlite3* handle);
    static int on_busy(void* self, int count);
    static int on_commit(void* self);
    static void on_rollback(void* self);

    sqlite3* handle_;
    std::optional<Checkpointer> checkpointer_;
    FileIdentity log_;
    Deadline wait_until_{};
    Statement begin_immediate_, begin_read_, commit_, savepoint_, release_;
    std::map<std::string, std::unique_ptr<Rows>> rows_;
    bool commit_allowed_ = true;
    bool rolled_back_ = false;
    bool spent_ = false;
};

}  // namespace nebis::sqlite
