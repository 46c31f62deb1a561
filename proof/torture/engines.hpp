// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "document_stores.hpp"
#include "islands.hpp"
#include "redis_group.hpp"
#include "support/small_disk.hpp"
#include "witness.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace nebis::torture {

/// Where records, and the orders beside them, can lie; and what can stand in front of it.
inline const std::vector<std::string> all_stores = [] {
    std::vector<std::string> names = {"sqlite", "postgres", "mysql", "redis"};
    for (const DocumentStore& store : document_stores()) names.push_back(store.driver);
    return names;
}();
inline const std::vector<std::string> all_gates = {"local", "redis",        "redis-sentinel", "redis-cluster",
                                                   "etcd",  "etcd-cluster", "zookeeper",      "zookeeper-cluster"};

struct EnginesOptions {
    bool small_disk = false;  ///< the database lies on a file system of its own; needs the right to mount
    bool islands = false;     ///< each of the two instances has a network of its own; needs the right to make them
};

/// What stands behind the instances and in front of them, and what befalls it. **Errors**: all throw. **Threads**: the
/// one that made it.
class Engines {
public:
    /// Starts the servers. `store` and `gate` are of the lists above.
    Engines(const std::string& store, const std::string& gate, const std::filesystem::path& folder,
            const EnginesOptions& options = {});

    /// Else only payments: only the SQL stores have a transaction for an order and its record.
    bool has_orders() const noexcept { return store_ != "redis" && !documents_; }
    /// How `nebis-torture-service` finds them.
    const std::vector<std::string>& arguments() const noexcept { return arguments_; }
    /// The same as `key=value` settings, for `nebis gateway`. Only for SQLite, PostgreSQL or a document store, and at
    /// most a single Redis.
    std::vector<std::string> settings() const;
    /// Once a service has made the tables. `with_orders`: whether one of them is the table of orders.
    std::unique_ptr<Witness> witness(bool with_orders = true) const;

    struct Trouble {
        std::string name;
        std::function<void(std::mt19937_64&)> strike;  ///< all is up again when it returns
    };
    const std::vector<Trouble>& troubles() const noexcept { return troubles_; }
    /// Where its servers listen; none when all lies in files and in the instances' memory.
    std::vector<std::uint16_t> ports() const;
    /// Keys that a Redis in front would keep for ever; there may be none.
    std::int64_t endless_locks() const;
    /// Nobody can write on the small disk any more, until `free_disk`.
    void fill_disk() const;
    /// A server that has ended for want of room is started again.
    void free_disk();
    /// Null when all are on one network.
    const Islands* islands() const noexcept { return islands_ ? &*islands_ : nullptr; }
    /// An instance and the database don't hear each other any more, until `reconnect`; all else stays in reach.
    void cut_off(int instance) const { islands_->cut(instance, database_->port()); }
    void reconnect(int instance) const { islands_->heal(instance, database_->port()); }
    /// SIGSTOP to every server, until `resume`.
    void pause();
    void resume();

private:
    void open_store();
    void open_gate(const std::string& gate);

    std::string store_;
    const DocumentStore* documents_;  // null for the other stores
    std::string where_;
    std::optional<Islands> islands_;  // before all servers: they are to be on its mainland
    std::optional<nebis::test::SmallDisk> disk_;
    std::optional<nebis::test::Server> database_, locks_;
    std::optional<shop::RedisGroup> redis_;
    std::vector<std::string> arguments_;
    std::vector<Trouble> troubles_;
};

}  // namespace nebis::torture
