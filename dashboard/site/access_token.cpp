// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/access_token.hpp"

#include "base/digest.hpp"
#include "base/platform/files.hpp"
#include "dashboard/site/problem.hpp"
#include "headers.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <utility>

namespace nebis::dashboard {
namespace {

constexpr const char* token_header = "Nebis-Token";
constexpr std::size_t shortest_token = 16, longest_token_file = 256;

std::string random_digits() {
    std::array<unsigned char, 16> bytes{};
    if (!base::fill_random(bytes))
        throw IdempotentException(Error(ErrorKind::internal, "there are no random bytes for the dashboard's token"));
    return base::to_hex(bytes);
}

/// systemd names a service's folder, and hides its /tmp from others.
std::string temporary_token_file() {
    const char* const runtime = std::getenv("RUNTIME_DIRECTORY");
    std::error_code ignored;
    const auto folder = runtime != nullptr && platform::is_writable_folder(runtime)
                            ? platform::native_path(runtime)
                            : std::filesystem::temp_directory_path(ignored);
    return platform::path_text(folder / ("nebis-dashboard-" + random_digits().substr(0, 12) + ".token"));
}

bool is_token(std::string_view text) {
    return text.size() >= shortest_token && std::ranges::all_of(text, [](char c) {
               return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
           });
}

}  // namespace

AccessToken::AccessToken(std::string file, telemetry::Log& log)
    : text_(random_digits()), file_(std::move(file)), owns_file_(file_.empty()) {
    if (owns_file_) file_ = temporary_token_file();
    std::error_code unresolved;
    const auto whole = std::filesystem::absolute(platform::native_path(file_), unresolved);
    if (!unresolved) file_ = platform::path_text(whole);
    const std::string fault = load_or_create();
    if (fault.empty()) {
        log.write({.message = "the dashboard's token is in a file", .detail = file_});
        return;
    }
    log.write({.level = telemetry::Level::warn,
               .message = "the dashboard is locked, because the file of its token is unusable",
               .detail = file_ + ": " + fault,
               .hint = "set dashboard.token-file to a new file in a writable folder, and restart"});
    owns_file_ = false;
    file_.clear();
}

AccessToken::~AccessToken() {
    if (owns_file_) (void)platform::remove_file(file_);
}

std::string AccessToken::load_or_create() {
    const std::error_code unwritten = platform::write_new_file(file_, text_ + "\n");
    if (!unwritten) return {};
    if (owns_file_) return unwritten.message();
    const auto found = platform::read_file(file_, longest_token_file, platform::Links::follow);
    if (found.error) return (unwritten == std::errc::file_exists ? found.error : unwritten).message();
    if (platform::has_world_readable_mode(file_)) return "every user can read it";
    std::string text = found.bytes.substr(0, found.bytes.find_first_of("\r\n"));
    if (!is_token(text)) return "it must hold at least 16 letters, digits, - or _";
    text_ = std::move(text);
    return {};
}

std::string AccessToken::link(const std::string& url) const {
    return platform::is_stderr_terminal() ? url + "?token=" + text_ : url;
}

void AccessToken::check(const Request& request) const {
    const Header* const given = http::find_header(request.headers, token_header);
    if (given != nullptr && base::constant_time_equal(given->value, text_)) return;
    refuse(401, "token-required", given != nullptr ? "the token is wrong or outdated" : "a token is needed",
           file_.empty() ? "the token has no file; the log says why"
                         : "open /?token=TOKEN, or send the header Nebis-Token; the token is in the file " + file_,
           {{"WWW-Authenticate", token_header}});
}

}  // namespace nebis::dashboard
