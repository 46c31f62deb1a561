// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"
#include "callers/jwt_keys.hpp"
#include "callers/jwt_token.hpp"
#include "callers/types.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::gateway::callers {

/// Keys, with a cache of the tokens that they verified. New keys therefore start with an empty cache.
/// **Threads**: safe.
class KeySet {
public:
    static constexpr std::size_t max_cached_tokens = 16384;

    explicit KeySet(std::vector<JwsKey> keys) : keys_(std::move(keys)) {}

    const std::vector<JwsKey>& keys() const { return keys_; }
    /// `token` is the SHA-256 of a token. The caller checks the times of the claims.
    std::optional<Claims> find(const base::Digest& token);
    void remember(const base::Digest& token, Claims claims);

private:
    void make_room();

    const std::vector<JwsKey> keys_;
    std::mutex mutex_;
    /// When `recent_` is full it replaces `older_`, so tokens that are still in use stay.
    std::map<base::Digest, Claims> recent_, older_;
};

/// The keys of a `jwt` caller: fixed ones, or a JWK set that is fetched on demand. **Threads**: safe.
class KeySource {
public:
    static constexpr std::chrono::minutes refresh_age{10};
    static constexpr std::chrono::hours max_age{1};  ///< while fetches fail
    static constexpr std::chrono::seconds fetch_pause{5};

    struct State {
        std::shared_ptr<KeySet> keys = {};  ///< null if there are none, or they are older than `max_age`
        bool stale = false;                 ///< older than `refresh_age`
        bool may_fetch = false;             ///< `refresh` would start a fetch
        bool fetching = false;
        std::string failure = {};  ///< why the last fetch failed; empty if it did not
    };

    explicit KeySource(std::vector<JwsKey> fixed);
    KeySource(std::string url, const CallerSettings& settings, Clocks clocks);

    /// Never blocks.
    State state() const;
    /// Waits for a running fetch. Otherwise fetches, unless the last fetch ended less than `fetch_pause` ago.
    void refresh();

private:
    using TimePoint = std::chrono::steady_clock::time_point;

    Result<std::shared_ptr<KeySet>> download();

    const std::string url_ = {}, ca_file_ = {}, proxy_ = {};
    const std::chrono::milliseconds timeout_{};
    const Clocks clocks_ = {};

    std::mutex fetch_mutex_;  ///< held during a fetch; guards `document_`
    std::string document_;    ///< the text of `keys_`

    mutable std::mutex mutex_;  ///< guards the rest
    std::shared_ptr<KeySet> keys_;
    TimePoint fetched_at_, next_fetch_ = TimePoint::min();
    bool fetching_ = false;
    std::string failure_;
};

}  // namespace nebis::gateway::callers
