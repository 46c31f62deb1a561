// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/password_login.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/platform/files.hpp"
#include "dashboard/site/password_hash.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

namespace nebis::dashboard {
namespace {

constexpr std::size_t max_password_file_bytes = 1 << 20;
constexpr std::size_t max_user_bytes = 255;
constexpr unsigned failures_per_user = 10, failures_per_client = 50;
constexpr std::size_t max_remembered_logins = 10'000;

Error bad_password_file(const std::string& message) {
    return {ErrorKind::misconfigured, message, {}, "add each user with `htpasswd -B FILE NAME`; -c creates the file"};
}

Result<std::string> password_file_text(const std::string& file) {
    std::error_code error;
    const auto size = std::filesystem::file_size(platform::native_path(file), error);
    if (error) return bad_password_file("cannot read " + file + ": " + error.message());
    if (size > max_password_file_bytes) return bad_password_file(file + " has more than 1 MiB");
    std::ifstream in(platform::native_path(file), std::ios::binary);
    if (!in) return bad_password_file("cannot read " + file + ": " + std::generic_category().message(errno));
    std::string text(size, '\0');
    text.resize(static_cast<std::size_t>(in.read(text.data(), static_cast<std::streamsize>(size)).gcount()));
    return text;
}

}  // namespace

Result<Users> read_password_file(const std::string& file) {
    const auto text = password_file_text(file);
    if (!text) return text.error();
    std::string_view rest = *text;
    if (rest.starts_with("\xEF\xBB\xBF")) rest.remove_prefix(3);
    Users users;
    for (int number = 1; !rest.empty(); ++number) {
        std::string_view line = base::trim(base::next_piece(rest, '\n'));
        if (line.empty() || line.starts_with('#')) continue;
        const std::string name(base::trim(base::next_piece(line, ':')));
        const std::string hash(base::trim(base::next_piece(line, ':')));  // a third field is a comment
        const auto bad = [&](const char* why) { return bad_password_file(file + ":" + std::to_string(number) + why); };
        if (name.empty() || name.size() > max_user_bytes || hash.empty()) return bad(": expected NAME:HASH");
        if (!is_password_hash(hash)) return bad(": the hash is incomplete, or is plain text, {SHA} or DES");
        if (!can_check_password_hash(hash))
            return bad(": the portable library cannot check this kind of hash")
                .with_hint(
                    "set each password with `htpasswd -m FILE NAME`, or use dashboard.user-header behind a proxy");
        if (!users.emplace(name, hash).second) return bad(": this user is listed twice");
    }
    if (users.empty()) return bad_password_file(file + " has no user");
    return users;
}

PasswordLogin::PasswordLogin() {
    base::Digest random{};
    if (!base::fill_random(random)) throw IdempotentException({ErrorKind::internal, "no random bytes are available"});
    secret_ = base::as_text(random);
}

PasswordLogin::Verdict PasswordLogin::check(const Users& users, const Attempt& attempt) {
    const auto user = users.find(attempt.user);
    // An unknown name takes as long as a known one.
    const std::string& hash = (user == users.end() ? users.begin() : user)->second;
    std::string framed;
    for (const auto* part : {&attempt.client, &attempt.user, &attempt.password, &hash})
        base::append_framed(framed, *part);
    const std::string digest(base::as_text(base::hmac_sha256(secret_, framed)));
    const std::string user_key = attempt.client + ' ' + attempt.user.substr(0, max_user_bytes);

    // The limit comes first: if a remembered password passed it, guesses could be tested at any rate.
    const auto without_hashing = [&]() -> std::optional<Verdict> {
        const std::lock_guard lock(mutex_);
        const auto wait =
            std::max(wait_for(user_key, failures_per_user), wait_for(attempt.client, failures_per_client));
        if (wait.count() > 0) return Verdict{false, wait};
        const auto known = checked_.find(digest);
        return known == checked_.end() ? std::nullopt : std::optional(Verdict{known->second && user != users.end()});
    };
    if (const auto verdict = without_hashing()) return *verdict;
    const std::lock_guard one_at_a_time(hashing_);
    if (const auto verdict = without_hashing()) return *verdict;

    const bool matches = password_matches(attempt.password, hash);
    const bool accepted = matches && user != users.end();
    const std::lock_guard lock(mutex_);
    if (checked_.size() >= max_remembered_logins) checked_.clear();
    checked_[digest] = matches;  // so a script with an outdated password counts as one failure
    if (!accepted) {
        count_failure(user_key);
        count_failure(attempt.client);
    }
    return {accepted};
}

std::chrono::seconds PasswordLogin::wait_for(const std::string& key, unsigned most) const {
    const auto found = failures_.find(key);
    if (found == failures_.end() || found->second.count < most) return {};
    return std::chrono::ceil<std::chrono::seconds>(found->second.until - Clock::now());
}

void PasswordLogin::count_failure(const std::string& key) {
    if (failures_.size() >= max_remembered_logins && !failures_.contains(key))
        failures_.erase(std::ranges::min_element(failures_, {}, [](const auto& one) { return one.second.until; }));
    Failures& failures = failures_[key];
    if (const auto now = Clock::now(); failures.until <= now) failures = {now + std::chrono::minutes(1), 0};
    ++failures.count;
}

}  // namespace nebis::dashboard
