// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace nebis::messaging {

/// While any of these exists, the first SIGTERM or SIGINT is only noted, and a second one ends the process. The last
/// destructor restores the earlier handlers. **Threads**: safe.
class SignalWatch {
public:
    SignalWatch();
    ~SignalWatch();
    SignalWatch(const SignalWatch&) = delete;
    SignalWatch& operator=(const SignalWatch&) = delete;

    static bool signalled() noexcept;
};

}  // namespace nebis::messaging
