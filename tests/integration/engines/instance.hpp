// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/nebis.hpp"
#include "nebis/redis.hpp"
#include "support/metric.hpp"
#include "support/order_request.hpp"
#include "support/redis_users.hpp"
#include "support/sql_server.hpp"
#include "way.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

namespace nebis::test {

/// What an instance is made of, beside the database.
struct Settings {
    std::string idempotent = {};  ///< more keys below `nebis: idempotent:`, in YAML's flow style
    bool redis = true;            ///< in front
    std::string table = "idempotent_record";
};

/// One instance of a service: ways of its own to Redis and to the database, which it shares with the others.
class Instance {
public:
    Instance(SqlServer& database, const RedisServer& redis, const Settings& settings = {})
        : to_database(database.server().port()), to_redis(redis.port()) {
        Engine::Parts parts;
        parts.store = database.store(to_database.address(), settings.table);
        if (settings.redis) {
            redis::Options front;
            front.addresses = {to_redis.address()};
            front.credentials = redis_lock_user();
            parts.gate = redis::gate(front).value();
        }
        // What replays comes from Redis or the table, not from the process's own memory.
        parts.configuration = "nebis: {idempotent: {local-cache-millis: 0" +
                              (settings.idempotent.empty() ? "" : ", " + settings.idempotent) + "}}";
        parts.options.use_environment = false;
        engine_.emplace(Engine::make(std::move(parts)).value());
    }

    Operation operation(const std::string& name, Policy policy = {}) {
        policy.operation = name;
        policy.key = header("Idempotency-Key");
        return engine_->operation(policy).value();
    }
    Answer run(const Operation& operation, const std::string& key, const Handler& handler) const {
        return engine_->run(operation, order_request(key), handler);
    }
    double metric(const std::string& name) const { return test::metric(engine_->metrics(), name); }
    Engine& engine() { return *engine_; }

    Way to_database, to_redis;

private:
    std::optional<Engine> engine_;  ///< gone before its ways are
};

}  // namespace nebis::test
