// SPDX-License-Identifier: Apache-2.0
#include "redis_client/settings.hpp"

#include <string>

namespace nebis::redis {
namespace {

constexpr std::int64_t longest_connect = 60'000;
constexpr std::int64_t most_databases = 1'000'000;

void read_topology(driver::SettingsReader& read, Topology& into) {
    std::string word = "single";
    read.text("topology", word);
    if (word == "single")
        into = Topology::single;
    else if (word == "sentinel")
        into = Topology::sentinel;
    else if (word == "cluster")
        into = Topology::cluster;
    else
        read.refuse("topology", "single, sentinel or cluster");
}

}  // namespace

void read_servers(driver::SettingsReader& read, Options& into) {
    read.list("address", into.addresses);
    read_topology(read, into.topology);
    read.text("master-name", into.master_name);
    read.credentials("", into.credentials);
    read.credentials("sentinel-", into.sentinel_credentials);
    read.tls(into.tls);
    read.text("key-prefix", into.key_prefix);
    std::size_t database = 0;
    read.number("database", database, 0, most_databases);
    into.database = static_cast<int>(database);
    read.millis("connect-timeout-millis", into.connect_timeout, longest_connect);
}

std::vector<DriverKey> server_keys() {
    using Kind = DriverKey::Kind;
    using driver::driver_key;
    using driver::driver_number;
    DriverKey topology = driver_key("topology", Kind::choice, "single",
                                    "The kind of deployment at `address`: a single server, Sentinels, or a Cluster.");
    topology.choices = {"single", "sentinel", "cluster"};
    return {
        driver_key("address", Kind::text, "127.0.0.1:6379",
                   "The address of Redis: `host:port`, `[v6]:port` or `unix:/path`. For Sentinel, list all Sentinels, "
                   "separated by commas. For a Cluster, list some of its nodes."),
        topology,
        driver_key("master-name", Kind::text, "mymaster", "The name of the master in the Sentinels' configuration."),
        driver_key("username", Kind::text, "", "The ACL user. If not set, Redis uses `default`."),
        driver_key("password", Kind::secret, "", "The user's password. If not set, no AUTH is sent."),
        driver_key("password-file", Kind::text, "",
                   "A file that contains the password. The file is read for each new connection, so a password change "
                   "needs no restart."),
        driver_key("sentinel-username", Kind::text, "", "The ACL user of the Sentinels."),
        driver_key("sentinel-password", Kind::secret, "",
                   "The password for the Sentinels. If not set, no AUTH is sent."),
        driver_key("sentinel-password-file", Kind::text, "", "A file that contains the password for the Sentinels."),
        driver_number("database", "0", 0, most_databases, "The database number. A Cluster has only database 0."),
        driver_key("tls", Kind::flag, "false", "Use TLS. The server's certificate and host name are always verified."),
        driver_key("tls-ca-file", Kind::text, "",
                   "PEM file with the trusted CA certificates. If not set, the system's are used."),
        driver_key("tls-cert-file", Kind::text, "",
                   "PEM file with the client certificate, if the server requires one."),
        driver_key("tls-key-file", Kind::text, "", "PEM file with the private key of the client certificate."),
        driver_key(
            "tls-server-name", Kind::text, "",
            "The host name to send (SNI) and to verify in the certificate. If not set, the host of `address` is used."),
        driver_number("connect-timeout-millis", "500", 1, longest_connect,
                      "Timeout for opening one connection, including TLS and login. Too short: a busy Redis is treated "
                      "as unavailable. Too long: one attempt can use a request's whole time budget."),
    };
}

}  // namespace nebis::redis
