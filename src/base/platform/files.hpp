// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

/// A path in a string is UTF-8. On Windows, std::filesystem would read it in the machine's code page, so convert it
/// only with `native_path` and `path_text`.
namespace nebis::platform {

std::filesystem::path native_path(std::string_view text);
std::string path_text(const std::filesystem::path& path);

enum class Links { follow, refuse };

struct FileContent {
    std::string bytes;
    /// Besides the system's errors: `is_a_directory`, `not_supported` for a pipe or device, and `file_too_large`.
    std::error_code error;
};

/// Reads a regular file of at most `max_bytes`. It does not wait for the writer of a named pipe.
FileContent read_file(const std::string& path, std::size_t max_bytes, Links links);

/// Creates a file that must not exist, and flushes it to the disk. Only its owner may read it; on Windows it inherits
/// the rights of its folder.
std::error_code write_new_file(const std::string& path, std::string_view bytes);

/// Renames a file within its folder, replaces `to` if it exists, and flushes that change to the disk.
std::error_code rename_durably(const std::string& from, const std::string& to);

std::error_code remove_file(const std::string& path);

/// Whether `path` is a folder in which this process can list and create files.
bool is_writable_folder(const std::string& path);

/// Whether the mode of a regular file lets every user read it. Files on Windows have no mode.
bool has_world_readable_mode(const std::string& path);

bool is_stderr_terminal();

}  // namespace nebis::platform
