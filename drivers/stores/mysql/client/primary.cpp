// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"
#include "facts.hpp"
#include "server_checks.hpp"

namespace nebis::mysql {
namespace {

Result<void> verify_galera_node(Connection& connection, Deadline deadline) {
    Script script;
    script.statement("SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready','wsrep_cluster_status')");
    auto answers = connection.run(script, deadline);
    if (!answers) return std::move(answers).error();
    const Facts status(*answers);
    if (status.text("wsrep_ready") == "ON" && status.text("wsrep_cluster_status") == "Primary") return {};
    return node_not_ready();
}

/// True if the server follows a source and has no replica itself. Two servers that follow each other both count as
/// primaries.
bool is_mariadb_replica(const Facts& facts) {
    return facts.text("SLAVE_RUNNING") == "ON" && facts.number("SLAVES_CONNECTED") == 0;
}

/// The same for MySQL, which shows this only to users with REPLICATION CLIENT and REPLICATION SLAVE.
Result<bool> is_mysql_replica(Connection& connection, Deadline deadline) {
    constexpr unsigned receiver_running = 10, applier_running = 11;
    const auto not_shown = [&](Error error) { return connection.usable() ? Result<bool>(false) : std::move(error); };
    auto sources = connection.query("SHOW REPLICA STATUS", deadline);
    if (!sources) return not_shown(std::move(sources).error());
    bool follows = false;
    for (std::size_t row = 0; row < sources->size(); ++row)
        follows |= sources->bytes(row, receiver_running) == "Yes" && sources->bytes(row, applier_running) == "Yes";
    if (!follows) return false;
    auto replicas = connection.query("SHOW REPLICAS", deadline);
    if (!replicas) return not_shown(std::move(replicas).error());
    return replicas->size() == 0;
}

}  // namespace

Result<void> verify_primary(Connection& connection, const Options& options, Deadline deadline) {
    Script script;
    script.statement(
        "SHOW SESSION VARIABLES WHERE Variable_name IN ('read_only','super_read_only','innodb_read_only',"
        "'transaction_read_only','tx_read_only','wsrep_on','wsrep_provider','tidb_super_read_only')");
    if (connection.is_mariadb())
        script.statement(
            "SELECT variable_name,variable_value FROM information_schema.global_status WHERE variable_name IN "
            "('SLAVE_RUNNING','SLAVES_CONNECTED')");
    auto answers = connection.run(script, deadline);
    if (!answers) return std::move(answers).error();
    const Facts facts(*answers);
    if (facts.has("tidb_super_read_only")) {
        connection.mark_as_tidb();  // it accepts the other variables, but they have no meaning
        if (facts.text("tidb_super_read_only") == "ON") return read_only("tidb_super_read_only is ON");
        return {};
    }
    for (const std::string name :
         {"super_read_only", "read_only", "innodb_read_only", "transaction_read_only", "tx_read_only"})
        if (facts.has(name) && facts.text(name) != "OFF") return read_only(name + " is " + facts.text(name));
    if (facts.text("wsrep_on") == "ON" && facts.text("wsrep_provider") != "none") {
        connection.mark_as_galera();
        return verify_galera_node(connection, deadline);
    }
    if (options.allow_writable_replica) return {};
    auto replica =
        connection.is_mariadb() ? Result<bool>(is_mariadb_replica(facts)) : is_mysql_replica(connection, deadline);
    if (!replica) return std::move(replica).error();
    if (!*replica) return {};
    return Error(ErrorKind::misconfigured, "the MySQL server is a replica of another server", {},
                 "point `address` at the primary; if this server is the primary for the record tables and only "
                 "replicates other data, set `allow-writable-replica: true`")
        .with_code("mysql-readonly");
}

}  // namespace nebis::mysql
