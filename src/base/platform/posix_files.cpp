// SPDX-License-Identifier: Apache-2.0
#include "base/platform/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <utility>

namespace nebis::platform {
namespace {

class Descriptor {
public:
    explicit Descriptor(int fd) : fd_(fd) {}
    ~Descriptor() {
        if (fd_ >= 0) ::close(fd_);
    }
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;
    int get() const noexcept { return fd_; }

private:
    int fd_;
};

std::error_code last_error() noexcept { return {errno, std::generic_category()}; }

std::error_code flush(const Descriptor& file) {
#ifdef F_FULLFSYNC
    // On macOS, fsync leaves the data in the drive's cache. Some file systems offer nothing better.
    if (::fcntl(file.get(), F_FULLFSYNC) == 0) return {};
#endif
    return ::fsync(file.get()) == 0 ? std::error_code() : last_error();
}

}  // namespace

std::filesystem::path native_path(std::string_view text) { return text; }
std::string path_text(const std::filesystem::path& path) { return path.native(); }

FileContent read_file(const std::string& path, std::size_t max_bytes, Links links) {
    const auto refuse = [](std::errc why) { return FileContent{{}, std::make_error_code(why)}; };
    const Descriptor file(
        ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | (links == Links::refuse ? O_NOFOLLOW : 0)));
    struct stat info {};
    if (file.get() < 0 || ::fstat(file.get(), &info) != 0) return {{}, last_error()};
    if (S_ISDIR(info.st_mode)) return refuse(std::errc::is_a_directory);
    if (!S_ISREG(info.st_mode)) return refuse(std::errc::not_supported);
    if (static_cast<std::uint64_t>(info.st_size) > max_bytes) return refuse(std::errc::file_too_large);
    std::string bytes(static_cast<std::size_t>(info.st_size) + 1, '\0');
    for (std::size_t have = 0; have <= max_bytes;) {
        if (have == bytes.size()) bytes.resize(2 * have);  // it has grown, or its file system reports no size
        const ssize_t got = ::read(file.get(), bytes.data() + have, bytes.size() - have);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return {{}, last_error()};
        if (got == 0) {
            bytes.resize(have);
            return {std::move(bytes), {}};
        }
        have += static_cast<std::size_t>(got);
    }
    return refuse(std::errc::file_too_large);
}

std::error_code write_new_file(const std::string& path, std::string_view bytes) {
    const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (file.get() < 0) return last_error();
    while (!bytes.empty()) {
        const ssize_t put = ::write(file.get(), bytes.data(), bytes.size());
        if (put < 0 && errno == EINTR) continue;
        if (put < 0) return last_error();
        bytes.remove_prefix(static_cast<std::size_t>(put));
    }
    return flush(file);
}

std::error_code rename_durably(const std::string& from, const std::string& to) {
    const std::filesystem::path parent = native_path(to).replace_filename(".");
    if (::rename(from.c_str(), to.c_str()) != 0) return last_error();
    const Descriptor folder(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return folder.get() < 0 ? last_error() : flush(folder);
}

std::error_code remove_file(const std::string& path) {
    return ::unlink(path.c_str()) == 0 ? std::error_code() : last_error();
}

bool is_writable_folder(const std::string& path) {
    struct stat info {};
    return ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && ::access(path.c_str(), R_OK | W_OK | X_OK) == 0;
}

bool has_world_readable_mode(const std::string& path) {
    struct stat info {};
    return ::stat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode) && (info.st_mode & S_IROTH) != 0;
}

bool is_stderr_terminal() { return ::isatty(STDERR_FILENO) != 0; }

}  // namespace nebis::platform
