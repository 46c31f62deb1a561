// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/fork.hpp"
#include "nebis/error.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <string>

/// SQLite remembers per process which file locks it holds. The child of a fork() inherits that memory but not the
/// locks, so its new connections take none. The parent would then delete the write-ahead log when it closes, and the
/// child's later commits would be lost.
namespace nebis::sqlite {

/// The descriptor stays open: closing it would drop every lock that this process holds on the file.
inline bool hold_read_lock(const std::string& path, off_t start, off_t length) {
    struct flock lock {};
    lock.l_type = F_RDLCK;
    lock.l_start = start;
    lock.l_len = length;
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    return file >= 0 && ::fcntl(file, F_SETLK, &lock) == 0;
}

/// Whether this process has a file with this name memory-mapped.
inline bool is_mapped(const std::string& name) {
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);)
        if (line.ends_with(" " + name)) return true;
    return false;
}

/// Call before opening a connection. Takes the locks that connections inherited from a parent believe they hold.
inline Result<void> restore_inherited_locks(const std::string& path) {
    struct Checked {
        std::mutex mutex;
        std::map<std::string, std::pair<unsigned, bool>> by_file;  ///< the generation, and whether the file is usable
    };
    const unsigned generation = base::process_generation();
    if (generation == 1) return {};
    std::error_code failed;
    const std::string file = std::filesystem::weakly_canonical(std::filesystem::absolute(path, failed), failed);
    auto& checked = base::process_wide<Checked>();
    const std::lock_guard lock(checked.mutex);
    auto& [checked_in, usable] = checked.by_file[file];
    if (checked_in != generation) {
        // The SHARED range of the database file, and the byte that marks a user of the log's index.
        const std::string index = file + "-shm";
        usable = (!is_mapped(index) || (hold_read_lock(file, 0x40000002, 510) && hold_read_lock(index, 128, 1))) &&
                 !is_mapped(index + " (deleted)");
        checked_in = generation;
    }
    if (usable) return {};
    return Error(ErrorKind::misconfigured,
                 "this SQLite file was open during fork(), and the parent has closed it since", file,
                 "create the engine after fork(), or destroy it before fork()")
        .with_code("forked");
}

}  // namespace nebis::sqlite
