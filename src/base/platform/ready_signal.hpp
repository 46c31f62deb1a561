// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

namespace nebis::platform {

/// A flag that an event loop can watch: an eventfd on Linux, a pipe on macOS, and an event object on Windows.
/// **Threads**: the owner serializes `set` and `clear`, and calls them alternately.
class ReadySignal {
public:
    /// Throws std::system_error if the process cannot open another descriptor.
    ReadySignal();
    ~ReadySignal();
    ReadySignal(const ReadySignal&) = delete;
    ReadySignal& operator=(const ReadySignal&) = delete;

    /// Readable while the flag is set. On Windows it is a HANDLE, which has 32 significant bits.
    int descriptor() const noexcept { return watched_; }
    void set() noexcept;
    void clear() noexcept;

    /// Returns whether the signal with this descriptor is set within `timeout`. May return early.
    static bool wait(int descriptor, std::chrono::milliseconds timeout) noexcept;

private:
    int watched_ = -1;
    int written_ = -1;  ///< differs from `watched_` only for a pipe
};

}  // namespace nebis::platform
