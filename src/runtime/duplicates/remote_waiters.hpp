// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"
#include "runtime/backend/store_client.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace nebis::runtime {

/// Wakes duplicates that wait for an attempt in another process. There is one thread per store, active only while a
/// duplicate waits. It waits for a notification from the gate or a change in the store, reads the awaited records in
/// batches, and wakes the duplicates whose attempt has ended. This only reduces latency: each duplicate also polls.
/// **Threads**: safe.
class RemoteWaiters {
public:
    using Wake = std::function<void()>;
    struct Ticket {
        std::string trace_id;
        std::uint64_t number = 0;
    };

    /// `gate` may be null.
    explicit RemoteWaiters(std::shared_ptr<StoreClient> store, std::shared_ptr<Gate> gate = nullptr)
        : store_(std::move(store)), gate_(std::move(gate)) {}
    ~RemoteWaiters() { stop(); }

    /// `budget` is that of the duplicate's operation. `wake` is called at most once, from the watching thread; it must
    /// not block.
    Ticket add(std::string_view trace_id, std::uint64_t version, std::chrono::milliseconds budget, Wake wake);
    /// Returns false if `wake` has been called or is being called.
    bool remove(const Ticket& ticket);
    void stop();

private:
    struct Entry {
        std::uint64_t version = 0;  ///< of the awaited attempt; 0 if not known
        std::chrono::milliseconds budget{};
        Wake wake;
    };
    using Waiters = std::multimap<std::string, std::pair<std::uint64_t, Entry>, std::less<>>;

    void loop();
    bool wait_for_change(Deadline until);
    void check_records();
    bool is_stopping();

    const std::shared_ptr<StoreClient> store_;
    // These three are used only by `thread_`.
    std::shared_ptr<Gate> gate_;  ///< null if it offers no notifications
    std::unique_ptr<GateWatch> subscription_;
    Deadline next_try_{};  ///< when to subscribe again after a failure
    std::mutex mutex_;
    std::condition_variable changed_;
    Waiters waiters_;
    std::uint64_t number_ = 0;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace nebis::runtime
