// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/admin_client.hpp"

#include <utility>

namespace nebis::runtime {

Result<void> AdminClient::Loan::take(Deadline deadline) {
    if (!client.supported())
        return Error(ErrorKind::unsupported,
                     "the store '" + std::string(client.store().name()) + "' cannot list records or keep an audit log",
                     {}, "implement nebis::AdminStore in its driver");
    {
        Turns& turns = *client.turns_;
        std::unique_lock lock(turns.mutex);
        client.idle_.reserve(turns.most);  // so that returning a session cannot throw
        if (!turns.returned.wait_until(lock, deadline, [&] { return turns.busy < turns.most; }))
            return Error(ErrorKind::overloaded, "all admin connections to the store are busy", {}, "try again");
        ++turns.busy;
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
    const std::lock_guard lock(client.turns_->mutex);
    if (healthy) client.idle_.push_back(std::move(session));
    --client.turns_->busy;
    client.turns_->returned.notify_one();
}

void AdminClient::close() {
    const std::lock_guard lock(turns_->mutex);
    idle_.clear();
}

}  // namespace nebis::runtime
