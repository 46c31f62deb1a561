// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/job.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>

namespace nebis::runtime {

/// Sends a harmless request, so that an idle instance notices when an outage begins and ends. At most one is in flight,
/// and no thread waits for it. **Threads**: safe.
class HealthProbe {
public:
    static constexpr std::string_view key = "nebis";  ///< cannot be the key of a request

    template <class Client, class ClientJob>
    void send(Client& client, std::shared_ptr<ClientJob> job) {
        const std::lock_guard lock(mutex_);
        if (const auto last = last_.lock(); last && last->open()) return;
        job->sink = std::make_shared<IgnoreResult>();
        last_ = job;
        client.submit(std::move(job));
    }

private:
    std::mutex mutex_;
    std::weak_ptr<Job> last_;
};

}  // namespace nebis::runtime
