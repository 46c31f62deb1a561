// SPDX-License-Identifier: Apache-2.0
#include "checkpointer.hpp"

#include <cstring>
#include <utility>

namespace nebis::sqlite {
namespace {

/// Twice SQLite's default: larger steps copy hot pages less often.
constexpr int checkpoint_pages = 2000;

}  // namespace

Checkpointer::Checkpointer(sqlite3* connection, std::string vfs) : connection_(connection), vfs_(std::move(vfs)) {
    if (has_wal_reset_bug(sqlite3_libversion_number()))
        sqlite3_wal_hook(connection_, &Checkpointer::after_commit, this);
    else
        sqlite3_wal_autocheckpoint(connection_, checkpoint_pages);
}

Checkpointer::~Checkpointer() {
    sqlite3_wal_hook(connection_, nullptr, nullptr);
    sqlite3_close_v2(lock_holder_);
}

int Checkpointer::after_commit(void* self, sqlite3*, const char* schema, int log_pages) noexcept {
    if (log_pages >= checkpoint_pages) static_cast<Checkpointer*>(self)->checkpoint(schema);
    return SQLITE_OK;  // the commit has succeeded; a checkpoint that failed is repeated after the next one
}

void Checkpointer::checkpoint(const char* schema) noexcept {
    const char* const path = sqlite3_db_filename(connection_, schema);
    // An `atomic` body may have attached other files.
    if (lock_holder_ && std::strcmp(path, sqlite3_db_filename(lock_holder_, "main")) != 0)
        sqlite3_close_v2(std::exchange(lock_holder_, nullptr));
    if (!lock_holder_ && sqlite3_open_v2(path, &lock_holder_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX,
                                         vfs_.empty() ? nullptr : vfs_.c_str()) != SQLITE_OK) {
        sqlite3_close_v2(std::exchange(lock_holder_, nullptr));
        return;
    }
    // It has no busy handler: if another writer is active, a later commit checkpoints.
    if (sqlite3_exec(lock_holder_, "BEGIN IMMEDIATE", nullptr, nullptr, nullptr) != SQLITE_OK) return;
    sqlite3_wal_checkpoint_v2(connection_, schema, SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
    if (sqlite3_exec(lock_holder_, "ROLLBACK", nullptr, nullptr, nullptr) != SQLITE_OK)
        sqlite3_close_v2(std::exchange(lock_holder_, nullptr));
}

}  // namespace nebis::sqlite
