// SPDX-License-Identifier: Apache-2.0
#include "callers/key_source.hpp"

#include "callers/fetch.hpp"

#include <exception>

namespace nebis::gateway::callers {

std::optional<Claims> KeySet::find(const base::Digest& token) {
    const std::lock_guard lock(mutex_);
    if (const auto found = recent_.find(token); found != recent_.end()) return found->second;
    auto entry = older_.extract(token);
    if (!entry) return std::nullopt;
    make_room();
    return recent_.insert(std::move(entry)).position->second;
}

void KeySet::remember(const base::Digest& token, Claims claims) {
    const std::lock_guard lock(mutex_);
    make_room();
    recent_.insert_or_assign(token, std::move(claims));
}

void KeySet::make_room() {
    if (recent_.size() >= max_cached_tokens / 2) older_ = std::exchange(recent_, {});
}

KeySource::KeySource(std::vector<JwsKey> fixed) : keys_(std::make_shared<KeySet>(std::move(fixed))) {}

KeySource::KeySource(std::string url, const CallerSettings& settings, Clocks clocks)
    : url_(std::move(url)),
      ca_file_(settings.ca_file),
      proxy_(settings.proxy),
      timeout_(settings.timeout),
      clocks_(std::move(clocks)) {}

KeySource::State KeySource::state() const {
    if (url_.empty()) return {keys_};
    const auto now = clocks_.steady();
    const std::lock_guard lock(mutex_);
    const auto age = now - fetched_at_;
    return {age < max_age ? keys_ : nullptr, age >= refresh_age, !fetching_ && now >= next_fetch_, fetching_, failure_};
}

void KeySource::refresh() {
    const std::lock_guard only_fetch(fetch_mutex_);
    if (!state().may_fetch) return;
    {
        const std::lock_guard lock(mutex_);
        fetching_ = true;
    }
    auto keys = download();
    const auto now = clocks_.steady();
    const std::lock_guard lock(mutex_);
    fetching_ = false;
    next_fetch_ = now + fetch_pause;
    if (!keys) {
        failure_ = "jwks-url: " + keys.error().text();
        return;
    }
    // A set without keys replaces the old one too, because the issuer has withdrawn those keys.
    keys_ = std::move(*keys);
    fetched_at_ = now;
    failure_ = keys_ ? "" : "jwks-url: the JWK set has no supported signing key";
}

Result<std::shared_ptr<KeySet>> KeySource::download() try {
    auto response = fetch({.url = url_,
                           .ca_file = ca_file_,
                           .headers = {{"Accept", "application/jwk-set+json, application/json"}},
                           .proxy = proxy_},
                          std::chrono::steady_clock::now() + timeout_);
    if (!response) return response.error();
    if (response->status != 200)
        return Error(ErrorKind::unavailable, "the server returned " + std::to_string(response->status));
    if (keys_ && response->body == document_) return keys_;  // only this thread changes `keys_`
    auto keys = parse_jwks(response->body);
    if (!keys) return keys.error();
    auto set = keys->empty() ? nullptr : std::make_shared<KeySet>(std::move(*keys));
    document_ = std::move(response->body);
    return set;
} catch (const std::exception& failure) {  // `refresh` must get to reset `fetching_`
    return Error(ErrorKind::unavailable, failure.what());
}

}  // namespace nebis::gateway::callers
