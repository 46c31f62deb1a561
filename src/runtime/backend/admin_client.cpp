// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/admin_client.hpp"

#include <utility>

namespace nebis::runtime {

constexpr std::size_t max_admin_sessions = 3;

Result<void> AdminClient::Loan::take(Deadline deadline) {
    if (!client.supported())
        return Error(ErrorKind::unsupported,
                     "the store '" + std::string(client.store().name()) + "' cannot list records or keep an audit log",
                     {}, "implement nebis::AdminStore in its driver");
    {
        std::unique_lock lock(client.mutex_);
        client.idle_.reserve(max_admin_sessions);  // so that returning a session cannot throw
        if (!client.returned_.wait_until(lock, deadline, [&] { return client.busy_ < max_admin_sessions; }))
            return Error(ErrorKind::overloaded, "all admin connections to the store are busy", {}, "try again");
        ++client.busy_;
        counted = true;
        reused = !client.idle_.empty();
        if (reused) {
            session = std::move(client.idle_.back());
            client.idle_.pop_back();
            return {};
        }
    }
    auto opened = client.admin_->open_admin(deadline);
    if (!opened) return std::move(opened).error();
    session = *std::move(opened);
    return {};
}

bool AdminClient::Loan::worth_repeating(const Error& error, Deadline deadline) const noexcept {
    return reused && (error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::maybe_applied) &&
           std::chrono::steady_clock::now() + std::chrono::milliseconds(100) < deadline;
}

AdminClient::Loan::~Loan() {
    if (!counted) return;
    const std::lock_guard lock(client.mutex_);
    if (healthy) client.idle_.push_back(std::move(session));
    --client.busy_;
    client.returned_.notify_one();
}

void AdminClient::close() {
    const std::lock_guard lock(mutex_);
    idle_.clear();
}

}  // namespace nebis::runtime
