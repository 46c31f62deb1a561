// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/router.hpp"

#include <exception>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace nebis::redis::records {

/// Runs `step` and returns an exception as an error. A step throws when it is out of memory or threads.
template <class Step>
std::optional<Error> guarded(Step step) noexcept {
    try {
        step();
        return std::nullopt;
    } catch (const std::exception& thrown) {
        return Error(ErrorKind::maybe_applied, "not enough resources to send a request to Redis", thrown.what());
    }
}

/// Runs calls through one router. A reply that too few replicas confirmed becomes `maybe_applied`.
class Asking {
public:
    explicit Asking(std::unique_ptr<Router> line) : line_(std::move(line)) {}
    /// Runs the calls in one pipeline. May throw; see `guarded`.
    std::vector<Result<Reply>> run(const std::vector<Call>& calls, Deadline deadline);
    Result<Reply> run_one(const Call& call, Deadline deadline) noexcept;

private:
    std::unique_ptr<Router> line_;
};

}  // namespace nebis::redis::records
