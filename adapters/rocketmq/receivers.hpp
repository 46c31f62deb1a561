// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client.hpp"

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

namespace nebis::rocketmq {

/// Polls each broker of a topic on a thread of its own, because a poll of an empty broker takes at least 5 s.
/// **Threads**: one, except for `wake`.
class Receivers {
public:
    struct Arrivals {
        std::vector<wire::Message> messages;
        std::vector<Error> errors;
    };

    Receivers(const Client& client, const messaging::Settings& settings, milliseconds invisibility)
        : client_(client), settings_(settings), invisibility_(invisibility) {}

    /// Starts polling those that are new.
    void add(const std::vector<std::string>& brokers);
    /// Returns what has arrived, and waits up to `wait` if nothing has. `room` is how many more messages the caller can
    /// hold. Polls that are under way count against it.
    Arrivals take(std::size_t room, milliseconds wait);
    void wake() noexcept;
    /// Waits for the polls, and returns the messages that were not taken. A cancelled poll would go on in the broker,
    /// and hide what it gets until the invisibility ends.
    std::vector<wire::Message> stop();

private:
    void poll(const std::string& broker, const std::stop_token& stopped);

    const Client& client_;
    const messaging::Settings& settings_;
    milliseconds invisibility_;

    std::mutex mutex_;
    std::condition_variable arrived_;
    std::condition_variable_any has_room_;
    Arrivals arrivals_;
    std::size_t room_ = 0;
    std::size_t asked_ = 0;  ///< by the polls that are under way
    std::size_t share_ = 1;  ///< the most that one poll asks for, so that an empty broker does not block the others
    bool woken_ = false;
    std::map<std::string, std::jthread> threads_;
};

}  // namespace nebis::rocketmq
