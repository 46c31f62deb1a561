// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call.hpp"
#include "secrets.hpp"
#include "target.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

namespace nebis::torture {

/// The order service over HTTP.
class HttpTarget : public Target {
public:
    proof::Call ask(const Ask& ask) override;
    proof::Purge purge(const PurgeAsk& ask) override;
    /// `admin`: where its metrics are, if not at `to`.
    void moved(int instance, const shop::Endpoint& to, const std::optional<shop::Endpoint>& admin = {});
    /// Calls without an answer though their connection stood.
    int broken() const noexcept { return broken_; }

    /// Calls to an instance since it was started.
    struct Asked {
        shop::Endpoint at;
        std::int64_t sent = 0;
        std::int64_t answered = 0;  ///< with words that only Nebis has
        std::int64_t broken = 0;    ///< connections that it closed without a response
        shop::Endpoint admin = {};
    };
    Asked asked(int instance);
    /// In every key, body and header that is sent.
    Secrets& secrets() noexcept { return secrets_; }

private:
    std::mutex mutex_;
    struct Life {
        shop::Endpoint at, admin;
        std::atomic<std::int64_t> sent{0}, answered{0}, broken{0};
    };
    std::shared_ptr<Life> life(int instance);

    std::array<std::shared_ptr<Life>, 2> lives_;
    Secrets secrets_;
    std::atomic<int> broken_{0};
};

/// What an answer of the order service means to its client.
proof::Said meaning(const shop::CallReply& reply, bool order);

}  // namespace nebis::torture
