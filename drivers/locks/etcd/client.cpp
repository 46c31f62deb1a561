// SPDX-License-Identifier: Apache-2.0
#include "client.hpp"

#include "errors.hpp"
#include "toolkit/password_file.hpp"

#include <utility>

namespace nebis::etcd {
namespace {

/// For an error of the login that precedes a request: the request itself was not sent, so it was not applied.
Error as_not_applied(Error why) {
    if (why.kind() != ErrorKind::maybe_applied) return why;
    return Error(ErrorKind::unavailable, why.message(), why.detail(), why.hint()).with_code(why.code());
}

}  // namespace

Result<std::string> Client::call(std::string_view path, const std::string& body, Deadline deadline) {
    const std::size_t first = preferred_.load(std::memory_order_relaxed);
    Result<std::string> out = Error(ErrorKind::internal, "no etcd member was contacted");
    for (std::size_t i = 0; i < members_.size(); ++i) {
        const std::size_t which = (first + i) % members_.size();
        out = call_member(members_[which], path, body, deadline);
        const bool alive =
            out || (out.error().kind() != ErrorKind::unavailable && out.error().kind() != ErrorKind::maybe_applied);
        preferred_.store(alive ? which : (which + 1) % members_.size(), std::memory_order_relaxed);
        // Try the next member only if this one certainly did nothing.
        if (alive || out.error().kind() == ErrorKind::maybe_applied || is_lease_gone(out.error())) break;
        if (std::chrono::steady_clock::now() >= deadline) break;
    }
    return out;
}

Result<std::string> Client::call_member(const Address& member, std::string_view path, const std::string& body,
                                        Deadline deadline) {
    std::string stale;
    for (int tries = 0;; ++tries) {
        auto word = token(member, stale, deadline);
        if (!word) return as_not_applied(std::move(word).error());
        auto reply = http_.post(member, path, body, *word, deadline);
        if (!reply) return std::move(reply).error();
        // A stream may report an error after its status line.
        if (reply->status == 200 && !reply->body.starts_with(R"({"error":)")) return std::move(reply->body);
        auto why = error_of(reply->status, reply->body);
        // Log in again once if the token has expired or a restarted etcd has lost it.
        if (!is_token_stale(why) || tries > 0) return why;
        stale = *std::move(word);
    }
}

/// Returns the cached token, or logs in if there is none or it equals `stale`. Returns "" if no user is configured.
Result<std::string> Client::token(const Address& member, const std::string& stale, Deadline deadline) {
    const auto& who = options_->credentials;
    if (who.username.empty()) return std::string();
    {
        const std::lock_guard lock(mutex_);
        if (!token_.empty() && token_ != stale) return token_;
    }
    std::string password = who.password;
    if (!who.password_file.empty()) {
        auto read = driver::read_password(who.password_file, "etcd", "etcd-password-file");
        if (!read) return std::move(read).error();
        password = *std::move(read);
    }
    auto reply = http_.post(member, "/v3/auth/authenticate", login_body(who.username, password), {}, deadline);
    if (!reply) return std::move(reply).error();
    if (reply->status != 200) return error_of(reply->status, reply->body);
    auto fresh = read_token(reply->body);
    if (!fresh) return fresh;
    const std::lock_guard lock(mutex_);
    token_ = *fresh;
    return fresh;
}

Result<std::int64_t> Client::grant(std::int64_t ttl_seconds, Deadline deadline) {
    auto reply = call("/v3/lease/grant", grant_body(ttl_seconds), deadline);
    if (!reply) return std::move(reply).error();
    return read_lease_id(*reply);
}

Result<std::int64_t> Client::keep_alive(std::int64_t lease, Deadline deadline) {
    auto reply = call("/v3/lease/keepalive", lease_body(lease), deadline);
    if (!reply) {
        if (is_lease_gone(reply.error())) return std::int64_t{0};
        return std::move(reply).error();
    }
    return read_ttl(*reply);
}

void Client::revoke(std::int64_t lease, Deadline deadline) {
    (void)call("/v3/lease/revoke", lease_body(lease), deadline);
}

Result<TxnReply> Client::txn(const std::string& body, std::string_view key, Deadline deadline) {
    auto reply = call("/v3/kv/txn", body, deadline);
    if (!reply) return std::move(reply).error();
    return read_txn(*reply, key);
}

}  // namespace nebis::etcd
