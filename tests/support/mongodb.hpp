// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "support/servers.hpp"

/// URLs and direct connections for the MongoDB servers of tools/servers. **Errors**: all throw.
namespace nebis::test::mongo {

inline Deadline soon() { return std::chrono::steady_clock::now() + std::chrono::seconds(60); }

/// `hosts` may begin with a login.
inline std::string url(const std::string& hosts, const std::string& options = {}) {
    return "mongodb://" + hosts + "/shop?connectTimeoutMS=30000" + options;
}

/// For the kind "mongodb".
inline std::string admin_url(const Server& server) {
    return url("admin:admin-secret@" + server.address(), "&authSource=admin");
}

/// For the kind "mongodb-replicated".
inline std::string replica_set_url(const Server& servers) {
    std::string hosts;
    for (const std::string& member : servers.members())
        hosts.append(hosts.empty() ? "" : ",").append(servers.address(member));
    return url(hosts, "&replicaSet=nebis");
}

struct Client : mongodb::Connection {
    explicit Client(const std::string& url, const std::string& table = "idempotent_record")
        : Connection(mongodb::Cluster::make({.url = url, .table = table}).value()) {}

    /// Runs a command in the store's database, and waits for a majority.
    void apply(const std::string& json) { change(mongodb::Doc::from_json(json), soon()).value(); }
    mongodb::Doc administer(const std::string& json) {
        return read(mongodb::Doc::from_json(json), soon(), "admin").value();
    }
};

}  // namespace nebis::test::mongo
