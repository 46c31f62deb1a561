// SPDX-License-Identifier: Apache-2.0
#include "server_checks.hpp"

#include "client/errors.hpp"

namespace nebis::mongodb {
namespace {

constexpr std::int64_t wire_version_of_5_0 = 13;

bool is_direct(const mongoc_uri_t* uri) {
    const mongoc_host_list_t* const hosts = lib().mongoc_uri_get_hosts(uri);
    const bool by_default = hosts && !hosts->next && !lib().mongoc_uri_get_replica_set(uri);
    return lib().mongoc_uri_get_option_as_bool(uri, MONGOC_URI_DIRECTCONNECTION, by_default);
}

Result<void> check_replica_set(Connection& connection, View hello, std::vector<std::string>& warnings,
                               Deadline deadline) {
    if (hello.has("arbiters"))
        warnings.emplace_back(
            "the replica set has an arbiter, so requests can stop when one member with data fails; replace the arbiter "
            "with a member that holds data");
    if (hello.child("hosts").children().size() > 1 && is_direct(connection.cluster().target().uri.get()))
        warnings.push_back("`url` connects to one member only, so requests stop after a failover; add replicaSet=" +
                           std::string(hello.text("setName")) + " and remove directConnection");
    const auto reply = connection.read({{"replSetGetConfig", 1}}, deadline, "admin");
    if (!reply) {
        // Hosted services refuse the command with error codes of their own.
        if (reply.error().code() != "mongodb-rights" && reply.error().code() != "mongodb-command") return reply.error();
        warnings.emplace_back(
            "writeConcernMajorityJournalDefault could not be read, and a crash can lose records if it was turned off; "
            "grant the role clusterMonitor");
    } else if (reply->view().child("config").number("writeConcernMajorityJournalDefault") == 0) {
        return setup_error("journal",
                           "this replica set commits writes before they are on disk, so a crash can lose records",
                           "set writeConcernMajorityJournalDefault to true with rs.reconfig()");
    }
    return {};
}

/// `_id` is unique only within a shard, unless it is the shard key.
Result<void> check_shard_key(Connection& connection, Deadline deadline) {
    const auto statistics = connection.read({{"collStats", connection.table()}}, deadline);
    if (!statistics || statistics->view().number("sharded") == 0) return without_value(statistics);
    const std::string name = connection.cluster().target().database + "." + connection.table();
    const auto found = connection.read({{"find", "collections"}, {"filter", Doc{{"_id", name}}}}, deadline, "config");
    if (!found && found.error().code() == "mongodb-rights")
        return Error(found.error()).with_hint("grant the role clusterMonitor, so that Nebis can check the shard key");
    if (!found) return found.error();
    const View key = found->view().child("cursor").child("firstBatch").child("0").child("key");
    if (key.has("_id") && key.children().size() == 1) return {};
    return setup_error("shard-key", "the shard key of " + name + " lets two shards hold the same record",
                       "reshard it on {_id: \"hashed\"}");
}

}  // namespace

Result<std::vector<std::string>> check_servers(Connection& connection, Deadline deadline) {
    const auto reply = connection.read({{"hello", 1}}, deadline);
    if (!reply) return reply.error();
    const View hello = reply->view();
    if (hello.number("maxWireVersion") < wire_version_of_5_0)
        return setup_error("version", "the MongoDB store needs MongoDB 5.0 or newer", "upgrade the server");
    std::vector<std::string> warnings;
    Result<void> checked;
    if (hello.has("setName")) checked = check_replica_set(connection, hello, warnings, deadline);
    if (hello.text("msg") == "isdbgrid") checked = check_shard_key(connection, deadline);
    if (!checked) return checked.error();
    return warnings;
}

}  // namespace nebis::mongodb
