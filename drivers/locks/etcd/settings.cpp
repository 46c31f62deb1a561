// SPDX-License-Identifier: Apache-2.0
#include "nebis/etcd.hpp"
#include "toolkit/settings_reader.hpp"

#include <utility>

/// The driver's keys in the configuration, `lock.*`.
namespace nebis::etcd {
namespace {

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "etcd-setting");
    read.list("address", options.addresses);
    read.credentials("", options.credentials);
    read.tls(options.tls);
    read.text("key-prefix", options.key_prefix);
    read.millis("connect-timeout-millis", options.connect_timeout);
    if (read.fault()) return *read.fault();
    return options;
}

std::vector<DriverKey> keys() {
    using Kind = DriverKey::Kind;
    using driver::driver_key;
    return {
        driver_key("address", Kind::text, "127.0.0.1:2379",
                   "The client address of etcd: `host:port` or `[v6]:port`. Separate several members of one cluster "
                   "with commas."),
        driver_key("username", Kind::text, "", "The user name. If not set, Nebis does not log in."),
        driver_key("password", Kind::secret, "", "The user's password."),
        driver_key("password-file", Kind::text, "",
                   "A file that contains the password. The file is read for each "
                   "login, so a password change needs no restart."),
        driver_key("tls", Kind::flag, "false", "Use TLS. The server's certificate and host name are always verified."),
        driver_key("tls-ca-file", Kind::text, "",
                   "PEM file with the trusted CA certificates. If not set, the system's are used."),
        driver_key("tls-cert-file", Kind::text, "",
                   "PEM file with the client certificate, if the server requires one."),
        driver_key("tls-key-file", Kind::text, "", "PEM file with the private key of the client certificate."),
        driver_key(
            "tls-server-name", Kind::text, "",
            "The host name to send (SNI) and to verify in the certificate. If not set, the host of `address` is used."),
        driver_key("connect-timeout-millis", Kind::integer, "500",
                   "Timeout for opening one connection to one member, including TLS. Too short: a busy etcd is treated "
                   "as unavailable. Too long: an unavailable member leaves little time to try the next one."),
    };
}

}  // namespace

void add_to(Drivers& drivers) {
    drivers.gates["etcd"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Gate>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        auto made = lock(*std::move(options));
        if (!made) return std::move(made).error();
        return compose(*std::move(made));
    };
    drivers.gate_keys["etcd"] = keys();
}

}  // namespace nebis::etcd
