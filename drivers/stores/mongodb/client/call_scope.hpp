// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/library.hpp"
#include "nebis/store.hpp"

namespace nebis::mongodb {

/// Sets the deadline of this thread's calls into libmongoc, which itself has only a fixed time-out for each read.
class CallScope {
public:
    explicit CallScope(Deadline deadline) noexcept;
    ~CallScope();
    CallScope(const CallScope&) = delete;
    CallScope& operator=(const CallScope&) = delete;

    static bool active() noexcept;
    /// Makes the client's new connections follow the scope of the thread that uses them.
    static void apply_to(mongoc_client_t* client);

private:
    Deadline deadline_;
    const Deadline* outer_;
};

/// At least 1, because 0 means "no limit" to the client and the server.
std::int32_t millis_until(Deadline deadline) noexcept;

}  // namespace nebis::mongodb
