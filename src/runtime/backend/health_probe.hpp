// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backend/job.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>

namespace nebis::runtime {

/// Asks a server for nothing in particular, so that an outage is noticed, and its end, while no requests come. One
/// question at a time, and nobody waits for the answer. **Threads**: safe.
class HealthProbe {
public:
    static constexpr std::string_view key = "nebis";  ///< no request has such a one

    template <class Line, class LineJob>
    void send(Line& line, std::shared_ptr<LineJob> job) {
        const std::lock_guard lock(mutex_);
        if (const auto last = last_.lock(); last && last->open()) return;
        job->sink = std::make_shared<Nobody>();
        last_ = job;
        line.submit(std::move(job));
    }

private:
    class Nobody final : public JobSink {
        void job_done(const std::shared_ptr<Job>&, std::optional<Error>) noexcept override {}
    };

    std::mutex mutex_;
    std::weak_ptr<Job> last_;
};

}  // namespace nebis::runtime
