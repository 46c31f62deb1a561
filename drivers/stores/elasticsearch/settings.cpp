// SPDX-License-Identifier: Apache-2.0
#include "cluster.hpp"
#include "nebis/driver_url.hpp"
#include "toolkit/settings_reader.hpp"

namespace nebis::elasticsearch {
namespace {

/// Reads `datasources.<name>.*`, and passes the options to `make`.
template <auto make>
auto from_settings(const DriverSettings& settings) -> decltype(make({})) {
    Options options;
    options.table = settings.table;
    driver::SettingsReader read(settings, "elasticsearch-setting");
    read.text("url", options.url);
    read.text("index-prefix", options.index_prefix);
    read.credentials("", options.credentials);
    read.text("api-key", options.credentials.api_key);
    read.tls(options.tls);
    read.millis("connect-timeout-millis", options.connect_timeout);
    read.number("max-request-bytes", options.max_request_bytes, min_request_limit, max_request_limit);
    if (read.fault()) return *read.fault();
    return make(std::move(options));
}

std::vector<DriverKey> setting_keys() {
    using driver::driver_key;
    using Kind = DriverKey::Kind;
    const Options defaults;
    DriverKey request_limit = driver::driver_number(
        "max-request-bytes", std::to_string(defaults.max_request_bytes), min_request_limit, max_request_limit,
        "The largest HTTP request that the cluster and any proxy accept. Too small: large responses are not stored. "
        "Too large: the cluster refuses them.");
    request_limit.kind = Kind::bytes;
    return {
        url_key({"elasticsearch", "opensearch"},
                "Nodes of one Elasticsearch or OpenSearch cluster: `https://search-1:9200,search-2:9200`. It may "
                "contain a login."),
        driver_key(
            "index-prefix", Kind::text, defaults.index_prefix,
            "The start of every index name, to separate environments in one cluster. Changing it hides all records."),
        driver_key("username", Kind::text, "", "The user to log in as."),
        driver_key("password", Kind::secret, "", "The user's password."),
        driver_key("password-file", Kind::text, "", "A file that contains the password. A change needs no restart."),
        driver_key("api-key", Kind::secret, "", "The `encoded` value of an Elasticsearch API key, instead of a user."),
        driver_key("tls", Kind::flag, "false", "Use TLS. The scheme of `url` can also turn it on."),
        driver_key("tls-ca-file", Kind::text, "", "The certificates to trust, as PEM. Empty means the system's."),
        driver_key("tls-cert-file", Kind::text, "", "A client certificate, as PEM."),
        driver_key("tls-key-file", Kind::text, "", "The client certificate's private key, as PEM."),
        driver_key("tls-server-name", Kind::text, "", "The name in the nodes' certificates, if it is not their host."),
        driver_key("connect-timeout-millis", Kind::integer, std::to_string(defaults.connect_timeout.count()),
                   "How long to wait for a connection to one node. Too short: a busy node counts as unavailable. Too "
                   "long: no time is left for the next node."),
        std::move(request_limit),
    };
}

}  // namespace

void add_to(Drivers& drivers) {
    drivers.stores["elasticsearch"] = from_settings<store>;
    drivers.migrations["elasticsearch"] = from_settings<migrations>;
    drivers.store_keys["elasticsearch"] = setting_keys();
}

}  // namespace nebis::elasticsearch
