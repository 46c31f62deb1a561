// SPDX-License-Identifier: Apache-2.0
#include "base/platform/files.hpp"
#include "base/platform/windows_api.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace nebis::platform {
namespace {

DWORD chunk_of(std::size_t size) { return static_cast<DWORD>(std::min<std::size_t>(size, 1 << 20)); }

/// Like a POSIX descriptor, the handle does not keep others from deleting the file.
HANDLE open_file(const std::filesystem::path& path, DWORD access, DWORD disposition, DWORD flags) {
    return CreateFileW(path.c_str(), access, FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE, nullptr,
                       disposition, flags, nullptr);
}

}  // namespace

std::filesystem::path native_path(std::string_view text) {
    // A longer path works only in its absolute form behind \\?\.
    constexpr DWORD max_plain_length = MAX_PATH - 12;
    const std::wstring wide = to_wide(text);
    const DWORD length = GetFullPathNameW(wide.c_str(), 0, nullptr, nullptr);
    if (length < max_plain_length) return wide;
    std::wstring full(length, L'\0');
    full.resize(GetFullPathNameW(wide.c_str(), length, full.data(), nullptr));
    if (full.starts_with(LR"(\\?\)")) return full;
    return full.starts_with(LR"(\\)") ? LR"(\\?\UNC\)" + full.substr(2) : LR"(\\?\)" + full;
}

std::string path_text(const std::filesystem::path& path) { return to_utf8(path.native()); }

FileContent read_file(const std::string& path, std::size_t max_bytes, Links links) {
    const auto refuse = [](std::errc why) { return FileContent{{}, std::make_error_code(why)}; };
    const std::filesystem::path name = native_path(path);
    if (std::error_code ignored; links == Links::refuse && std::filesystem::is_symlink(name, ignored))
        return refuse(std::errc::too_many_symbolic_link_levels);
    const Handle file(open_file(name, GENERIC_READ, OPEN_EXISTING, FILE_FLAG_BACKUP_SEMANTICS));
    if (!file) return {{}, last_error()};
    if (GetFileType(file.get()) != FILE_TYPE_DISK) return refuse(std::errc::not_supported);
    BY_HANDLE_FILE_INFORMATION info{};
    if (!GetFileInformationByHandle(file.get(), &info)) return {{}, last_error()};
    if ((info.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0) return refuse(std::errc::is_a_directory);
    const std::uint64_t size = std::uint64_t{info.nFileSizeHigh} << 32 | info.nFileSizeLow;
    if (size > max_bytes) return refuse(std::errc::file_too_large);
    std::string bytes(size, '\0');
    for (std::size_t have = 0; have < bytes.size();) {
        DWORD got = 0;
        if (!ReadFile(file.get(), bytes.data() + have, chunk_of(bytes.size() - have), &got, nullptr))
            return {{}, last_error()};
        if (got == 0) bytes.resize(have);
        have += got;
    }
    return {std::move(bytes), {}};
}

std::error_code write_new_file(const std::string& path, std::string_view bytes) {
    const std::filesystem::path name = native_path(path);
    const Handle file(open_file(name, GENERIC_WRITE, CREATE_NEW, FILE_ATTRIBUTE_NORMAL));
    if (!file) return last_error();
    while (!bytes.empty()) {
        DWORD put = 0;
        if (!WriteFile(file.get(), bytes.data(), chunk_of(bytes.size()), &put, nullptr)) return last_error();
        bytes.remove_prefix(put);
    }
    return FlushFileBuffers(file.get()) ? std::error_code() : last_error();
}

std::error_code rename_durably(const std::string& from, const std::string& to) {
    // A virus scanner may hold a new file open for a moment.
    constexpr int max_tries = 20;
    constexpr DWORD pause_millis = 25;
    const std::filesystem::path source = native_path(from), target = native_path(to);
    for (int tries = 1;; ++tries) {
        if (MoveFileExW(source.c_str(), target.c_str(), MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH)) return {};
        const DWORD error = GetLastError();
        if (tries == max_tries || (error != ERROR_SHARING_VIOLATION && error != ERROR_ACCESS_DENIED))
            return last_error();
        Sleep(pause_millis);
    }
}

std::error_code remove_file(const std::string& path) {
    return DeleteFileW(native_path(path).c_str()) ? std::error_code() : last_error();
}

bool is_writable_folder(const std::string& path) {
    const std::filesystem::path name = native_path(path);
    std::error_code ignored;
    return std::filesystem::is_directory(name, ignored) &&
           Handle(open_file(name, FILE_LIST_DIRECTORY | FILE_ADD_FILE, OPEN_EXISTING, FILE_FLAG_BACKUP_SEMANTICS));
}

bool has_world_readable_mode(const std::string&) { return false; }

bool is_stderr_terminal() {
    DWORD mode = 0;
    return GetConsoleMode(GetStdHandle(STD_ERROR_HANDLE), &mode) != 0;
}

}  // namespace nebis::platform
