// SPDX-License-Identifier: Apache-2.0
#include "gathered_log.hpp"

#include <cstdint>
#include <cstring>
#include <utility>

namespace nebis::sqlite {
namespace {

/// A frame's header has the size of the database in its second word when it commits, and else zero.
bool begins_frame_that_commits_nothing(const void* bytes, int size) noexcept {
    constexpr int header_bytes = 24;
    constexpr std::uint32_t zero = 0;
    return size == header_bytes && std::memcmp(static_cast<const char*>(bytes) + sizeof zero, &zero, sizeof zero) == 0;
}

}  // namespace

GatheredLog::GatheredLog(sqlite3* connection, std::span<char, room_bytes> room) noexcept : room_(room) {
    sqlite3_file* file = nullptr;
    sqlite3_file_control(connection, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
    if (!file || !file->pMethods) return;
    file_ = file;
    own_ = file->pMethods;
    methods_ = {*own_, this};
    methods_.xWrite = write;
    methods_.xSync = after_writing<&sqlite3_io_methods::xSync>;
    methods_.xRead = after_writing<&sqlite3_io_methods::xRead>;
    methods_.xTruncate = after_writing<&sqlite3_io_methods::xTruncate>;
    methods_.xFileSize = after_writing<&sqlite3_io_methods::xFileSize>;
    methods_.xClose = [](sqlite3_file* closing) {
        of(closing).step_aside();
        return closing->pMethods->xClose(closing);
    };
    file->pMethods = &methods_;
}

GatheredLog::~GatheredLog() { step_aside(); }

GatheredLog& GatheredLog::of(sqlite3_file* file) noexcept { return *static_cast<const Methods*>(file->pMethods)->log; }

int GatheredLog::write(sqlite3_file* file, const void* bytes, int size, sqlite3_int64 offset) noexcept {
    GatheredLog& log = of(file);
    const bool may_wait =
        log.page_follows_ ? size <= std::ssize(log.room_) : begins_frame_that_commits_nothing(bytes, size);
    if (!may_wait) return after_writing<&sqlite3_io_methods::xWrite>(file, bytes, size, offset);
    log.page_follows_ = !log.page_follows_;
    if (offset != log.offset_ + log.size_ || log.size_ + size > std::ssize(log.room_)) {
        if (const int code = log.write_gathered(); code != SQLITE_OK) return code;
        log.offset_ = offset;
    }
    std::memcpy(log.room_.data() + log.size_, bytes, static_cast<std::size_t>(size));
    log.size_ += size;
    return SQLITE_OK;
}

template <auto method, class... Arguments>
int GatheredLog::after_writing(sqlite3_file* file, Arguments... arguments) noexcept {
    GatheredLog& log = of(file);
    const int code = log.write_gathered();
    log.step_aside();
    return code == SQLITE_OK ? (file->pMethods->*method)(file, arguments...) : code;
}

int GatheredLog::write_gathered() noexcept {
    return size_ == 0 ? SQLITE_OK : own_->xWrite(file_, room_.data(), std::exchange(size_, 0), offset_);
}

void GatheredLog::step_aside() noexcept {
    if (file_) std::exchange(file_, nullptr)->pMethods = own_;
}

}  // namespace nebis::sqlite
