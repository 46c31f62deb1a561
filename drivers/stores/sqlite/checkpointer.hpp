// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sqlite3.h>

#include <string>

namespace nebis::sqlite {

/// True if this SQLite version can corrupt a database when one connection checkpoints while another restarts the
/// write-ahead log (sqlite.org/wal.html, "The WAL-Reset Bug"). Fixed in 3.51.3, 3.50.7 and 3.44.6.
constexpr bool has_wal_reset_bug(int version) noexcept {
    if (version / 1000 == 3044) return version < 3'044'006;
    if (version / 1000 == 3050) return version < 3'050'007;
    return version < 3'051'003;
}

/// Checkpoints the write-ahead log after a commit on this connection leaves it long. On versions with the WAL-reset
/// bug, a second connection holds the write lock meanwhile, so no thread or process can restart the log.
/// SQLITE_CHECKPOINT_FULL is not enough, because it continues without the lock when the lock is busy.
class Checkpointer {
public:
    /// `vfs` is empty for SQLite's default.
    Checkpointer(sqlite3* connection, std::string vfs);
    /// Destroy it before the connection is closed.
    ~Checkpointer();
    Checkpointer(const Checkpointer&) = delete;
    Checkpointer& operator=(const Checkpointer&) = delete;

private:
    static int after_commit(void* self, sqlite3* connection, const char* schema, int log_pages) noexcept;
    void checkpoint(const char* schema) noexcept;

    sqlite3* const connection_;
    const std::string vfs_;
    sqlite3* lock_holder_ = nullptr;  ///< opened for the first checkpoint
};

}  // namespace nebis::sqlite
