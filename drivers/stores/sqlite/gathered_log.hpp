// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <span>

namespace nebis::sqlite {

/// SQLite appends each page to its log by two writes, a header and the page: some 150 system calls for the commit of a
/// batch. While this lives, writes that follow one another in the file go as one.
///
/// The same bytes reach the same places in the same order. Only frames *before* the one that commits are held back
/// (sqlite.org/fileformat2.html#walformat); that one, and whatever else is asked of the file, has them written first,
/// fails if they fail, and ends the gathering. What is unwritten at the end belongs to a commit that has failed.
/// **Lifetime**: one COMMIT.
class GatheredLog {
public:
    /// SQLite's largest page: no file system of its has to take more at once.
    static constexpr std::size_t room_bytes = 64 * 1024;

    GatheredLog(sqlite3* connection, std::span<char, room_bytes> room) noexcept;
    ~GatheredLog();
    GatheredLog(const GatheredLog&) = delete;
    GatheredLog& operator=(const GatheredLog&) = delete;

private:
    /// Stands in for the file's own.
    struct Methods : sqlite3_io_methods {
        GatheredLog* log;
    };

    static GatheredLog& of(sqlite3_file* file) noexcept;
    static int write(sqlite3_file* file, const void* bytes, int size, sqlite3_int64 offset) noexcept;
    template <auto method, class... Arguments>
    static int after_writing(sqlite3_file* file, Arguments... arguments) noexcept;
    int write_gathered() noexcept;
    void step_aside() noexcept;

    sqlite3_file* file_ = nullptr;  ///< null: it has its own methods
    const sqlite3_io_methods* own_ = nullptr;
    Methods methods_{};
    const std::span<char, room_bytes> room_;
    sqlite3_int64 offset_ = 0;
    int size_ = 0;
    bool page_follows_ = false;
};

}  // namespace nebis::sqlite
