// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"
#include "facts.hpp"
#include "server_checks.hpp"

#include <cstdint>

namespace nebis::mysql {
namespace {

/// After the semi-synchronous timeout the server commits without a replica. A day leaves time to repair the replica.
constexpr std::uint64_t day_millis = 86'400'000;

Result<bool> has_replicas(const Facts& facts, Connection& connection, Deadline deadline) {
    if (facts.has("Slaves_connected")) return facts.number("Slaves_connected") > 0;
    // MySQL has no such counter. Assume that there are replicas if a semi-synchronous plugin is loaded.
    if (facts.has("rpl_semi_sync_source_enabled") || facts.has("rpl_semi_sync_master_enabled")) return true;
    // Without the PROCESS privilege, users see only their own sessions.
    auto readers = connection.query(
        "SELECT count(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'", deadline);
    if (!readers) return surely_not_applied(std::move(readers).error());
    return readers->number(0, 0) > 0;
}

/// Lists the settings to change, under the names that this server uses. Empty if there are none.
std::string remedies_for(const Facts& facts) {
    const bool older = facts.has("rpl_semi_sync_master_enabled");
    const std::string source = older ? "master" : "source", replica = older ? "slave" : "replica";
    const std::string prefix = "rpl_semi_sync_" + source + "_";
    std::string remedies;
    const auto want = [&](const std::string& remedy) { remedies.append(remedies.empty() ? "" : ", ").append(remedy); };

    if (!facts.has(prefix + "enabled")) want("`plugin-load-add=semisync_source.so`");
    if (facts.text(prefix + "enabled") != "ON") want("`" + prefix + "enabled=ON`");
    if (facts.number("Rpl_semi_sync_" + source + "_clients") == 0)
        want("`rpl_semi_sync_" + replica + "_enabled=ON` in a replica");
    // With AFTER_COMMIT, other sessions can read and replay a record that no replica has yet.
    if (facts.text(prefix + "wait_point") == "AFTER_COMMIT") want("`" + prefix + "wait_point=AFTER_SYNC`");
    if (facts.text(prefix + "wait_no_" + replica) == "OFF") want("`" + prefix + "wait_no_" + replica + "=ON`");
    if (facts.number(prefix + "timeout") < day_millis) want("`" + prefix + "timeout` to a day (86400000) or more");
    return remedies;
}

}  // namespace

Result<std::string> caution_of_replication(Connection& connection, Deadline deadline) {
    Script script;
    script.statement("SHOW GLOBAL VARIABLES LIKE 'rpl_semi_sync%'");
    script.statement(
        "SHOW GLOBAL STATUS WHERE Variable_name='Slaves_connected' OR Variable_name LIKE 'Rpl_semi_sync%clients'");
    auto answers = connection.run(script, deadline);
    if (!answers) return surely_not_applied(std::move(answers).error());
    const Facts facts(*answers);
    auto attached = has_replicas(facts, connection, deadline);
    if (!attached) return std::move(attached).error();
    const std::string remedies = *attached ? remedies_for(facts) : std::string();
    if (remedies.empty()) return remedies;
    return "records may be acknowledged before a replica has them: a failover can lose the latest records, and their "
           "requests then run again; set " +
           remedies;
}

}  // namespace nebis::mysql
