// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/url.hpp"

#include <atomic>
#include <mutex>

namespace nebis::mongodb {

/// The servers of one store. Its libmongoc pool watches them and keeps idle connections. **Threads**: safe.
class Cluster {
public:
    using Pool = std::shared_ptr<mongoc_client_pool_t>;

    /// Checks the options, but does not connect.
    static Result<std::shared_ptr<Cluster>> make(Options options);
    Cluster(Options options, Target target) : options_(std::move(options)), target_(std::move(target)) {}

    const std::string& table() const noexcept { return options_.table; }
    const Target& target() const noexcept { return target_; }

    Result<Pool> pool();
    /// Makes the next pool read the password file again.
    void login_refused(const Pool& failed);

    /// Until when a call may wait for a primary. After one has waited in vain, the next ones fail at once, so that a
    /// request does not spend its whole budget on several waits.
    Deadline wait_limit(Deadline now) const { return now < fail_fast_until_.load() ? now : now + target_.primary_wait; }
    void waited_in_vain(Deadline now) { fail_fast_until_ = now + target_.primary_wait; }

private:
    const Options options_;
    const Target target_;
    std::atomic<Deadline> fail_fast_until_{};
    std::mutex mutex_;  // guards pool_
    Pool pool_;
};

}  // namespace nebis::mongodb
