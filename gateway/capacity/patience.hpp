// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "capacity/refusals.hpp"
#include "net/head.hpp"
#include "net/loop.hpp"

#include <optional>

namespace nebis::gateway {

class Client;

/// A client that has closed its side may still wait for the response, but not through a silence of this length.
inline constexpr std::chrono::seconds half_close_grace(1);

/// Counts and logs a refusal for lack of capacity, and returns its problem.
Fault overloaded(const Client& client, Limit limit);
/// The problem for a client that was dropped while it sent its request.
Fault dropped_fault();

/// How long a request waits for capacity before it is sent: until its time is up, its client has left, or the gateway
/// drains.
class Patience {
public:
    Patience(const Client& client, Limit limit, Clock::duration longest)
        : client_(client), limit_(limit), since_(Clock::now()), deadline_(since_ + longest) {}

    /// Once the wait must end, returns the request's refusal, which it has counted.
    std::optional<Fault> refusal() const;
    /// When to call `refusal` again, unless the client's socket or the drain wakes the request first.
    Time due() const noexcept;

private:
    const Client& client_;
    Limit limit_;
    Time since_, deadline_;
};

}  // namespace nebis::gateway
