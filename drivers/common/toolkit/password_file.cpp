// SPDX-License-Identifier: Apache-2.0
#include "toolkit/password_file.hpp"

#include "base/platform/files.hpp"
#include "base/platform/process.hpp"

#include <cerrno>
#include <fstream>
#include <system_error>

namespace nebis::driver {
namespace {
constexpr std::size_t longest_password = 4096;
}

Result<std::string> read_password(const std::string& file, const std::string& server, const char* word) {
    const auto bad = [&](const std::string& why, const std::string& hint) {
        return Error(ErrorKind::misconfigured, "the password file of " + server + " " + why, file, hint)
            .with_code(word);
    };
    const auto unreadable = [&](int cause) {
        return bad("cannot be read: " + std::generic_category().message(cause),
                   "`password-file` must name a file that user " + platform::user_label() + " can read");
    };
    std::ifstream in(platform::native_path(file), std::ios::binary);
    if (!in) return unreadable(errno);
    std::string text(longest_password + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (in.bad()) return unreadable(errno);
    text.resize(static_cast<std::size_t>(in.gcount()));
    if (text.size() <= longest_password && text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);  // a byte order mark
    if (text.ends_with('\n')) text.pop_back();
    if (text.ends_with('\r')) text.pop_back();
    if (text.empty() || text.size() > longest_password || text.find('\0') != std::string::npos)
        return bad("is empty, too long or not text", "write only the password into it, at most 4096 bytes of UTF-8");
    return text;
}

}  // namespace nebis::driver
