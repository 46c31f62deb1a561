// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"

#include <string>
#include <vector>

/// What a broker's test program defines, so that the shared suite and the chaos run can use that broker. The program
/// links `nebis_messaging_suite`, which has `main`; see CMakeLists.txt.
namespace nebis::test {

/// Names consist of letters, digits and `-`. A group's name is used for one topic only.
struct Route {
    std::string topic;
    std::string group;
};

/// A real broker. All calls throw on a failure.
class Broker {
public:
    virtual ~Broker() = default;
    /// The keys under `brokers.test` that reach it, as the inside of a YAML flow map: "servers: [...], user: app".
    virtual std::string settings() = 0;
    /// Creates a topic whose every message reaches each of the groups.
    virtual void create(const std::string& topic, const std::vector<std::string>& groups) = 0;
    /// Publishes `id` as the broker's business id (none if it is empty), `body` and `headers`, and waits until the
    /// broker has stored them.
    virtual void publish(const std::string& topic, const std::vector<messaging::Message>& messages) = 0;
    /// How many messages a consumer of the group would get if it started now, and none ran.
    virtual std::size_t backlog(const Route& route) = 0;
    /// Kills the broker and starts it again with the same data.
    virtual void restart() = 0;
};

/// The program's one broker, started by the first call.
Broker& broker();

/// Makes a consumer with the settings `brokers.test`. It must not call `broker()`, because child processes use it.
Result<messaging::Consumer> subscribe(const Engine& engine, const Route& route, Policy policy,
                                      messaging::MessageHandler handler);

}  // namespace nebis::test
