// SPDX-License-Identifier: Apache-2.0
#include "config/input/connections.hpp"

#include "base/ascii.hpp"
#include "config/input/url.hpp"
#include "config/input/value_spellings.hpp"

#include <algorithm>
#include <set>

namespace nebis::config {
namespace {

std::string built_in_driver(std::string_view name) {
    static const std::map<std::string, std::string> aliases{{"postgresql", "postgres"}, {"pg", "postgres"},
                                                            {"pgsql", "postgres"},      {"mariadb", "mysql"},
                                                            {"valkey", "redis"},        {"sqlite3", "sqlite"}};
    static const std::set<std::string> names{"postgres", "mysql", "redis", "sqlite", "etcd", "zookeeper"};
    std::string lowered = lower_case(name);
    if (const auto alias = aliases.find(lowered); alias != aliases.end()) return alias->second;
    return names.contains(lowered) ? lowered : std::string();
}

/// Translates the keys of one data source or lock service.
class ConnectionSection {
public:
    ConnectionSection(std::vector<std::string> path, std::map<std::string, Written>& all, const Drivers* drivers,
                      std::vector<Diagnostic>& faults, std::vector<Diagnostic>& warnings)
        : path_(std::move(path)), all_(all), drivers_(drivers), faults_(faults), warnings_(warnings) {}

    void translate() {
        accept_scheme_as_driver();
        if (select_by_declared_scheme()) return;
        if (Written* driver = find("driver")) {
            std::string& name = driver->value.items[0];
            driver_ = built_in_driver(name);
            if (driver_.empty() || (name != driver_ && is_registered(name))) return;
            name = driver_;
        }
        if (!driver_.empty()) rename_keys();
        const bool implied = driver_.empty();
        read_url();
        if (implied && !driver_.empty()) rename_keys();
        if (!driver_.empty() && driver_ != "sqlite") read_host_and_port();
    }

private:
    bool is_store() const { return path_[0] == "datasources"; }
    std::string path_of(const std::string& key) const { return dotted(path_) + "." + key; }

    bool is_registered(const std::string& name) const {
        return drivers_ && (is_store() ? drivers_->stores.contains(name) : drivers_->gates.contains(name));
    }

    // A program may register a driver of its own under a built-in name.
    bool driver_takes(const std::string& key) const {
        if (!drivers_ || !is_registered(driver_)) return false;
        const auto& all_keys = is_store() ? drivers_->store_keys : drivers_->gate_keys;
        const auto keys = all_keys.find(driver_);
        return keys == all_keys.end() || std::ranges::find(keys->second, key, &DriverKey::name) != keys->second.end();
    }

    /// The driver that has declared the scheme of `url` with `url_key`, or nothing.
    std::string driver_declaring(std::string_view url) const {
        if (!drivers_ || !looks_like_url(url)) return {};
        const std::string scheme = lower_case(base::trim(url.substr(0, url.find("://"))));
        for (const auto& [name, keys] : is_store() ? drivers_->store_keys : drivers_->gate_keys) {
            const auto key = std::ranges::find(keys, "url", &DriverKey::name);
            if (key != keys.end() && std::ranges::count(key->choices, scheme) > 0) return name;
            // A driver that was not built has no keys. Selecting it gives the error that names its build option.
            if (keys.empty() && built_in_driver(name).empty() && name == scheme.substr(0, scheme.find('+')))
                return name;
        }
        return {};
    }

    /// A declared scheme also names its driver, as in `driver: opensearch`.
    void accept_scheme_as_driver() {
        Written* driver = find("driver");
        if (!driver || is_registered(driver->value.items[0])) return;
        std::string& name = driver->value.items[0];
        if (std::string declaring = driver_declaring(name + "://"); !declaring.empty()) name = std::move(declaring);
    }

    /// Returns true if the section needs no translation, because its driver parses the URL itself.
    bool select_by_declared_scheme() {
        const Written* url = find("url");
        const std::string declaring = url ? driver_declaring(url->value.items[0]) : std::string();
        if (declaring.empty()) return false;
        if (const Written* driver = find("driver")) {
            driver_ = built_in_driver(driver->value.items[0]);
            if (!driver_.empty() && !driver_takes("url")) blame_other_driver(*url, declaring);
        } else {
            set("driver", declaring, *url);
        }
        return true;
    }

    void blame_other_driver(const Written& url, const std::string& url_driver) {
        blame(url, {"is a URL for the driver '" + url_driver + "', but the driver is '" + driver_ + "'",
                    "change or remove '" + path_of("driver") + "'"});
    }

    Written* find(const std::string& key) {
        const auto found = all_.find(path_of(key));
        return found == all_.end() || found->second.value.list ? nullptr : &found->second;
    }

    std::optional<Written> take(const std::string& key) {
        Written* found = find(key);
        if (!found) return std::nullopt;
        Written taken = std::move(*found);
        all_.erase(path_of(key));
        return taken;
    }
    std::optional<Written> take_alias(const std::string& key) { return driver_takes(key) ? std::nullopt : take(key); }

    void blame(const Written& written, Complaint complaint) {
        faults_.push_back({written.at, dotted(written.path) + ": " + complaint.what, std::move(complaint.hint)});
    }
    void conflict(const Written& written, const Written& other) {
        blame(written,
              {"contradicts '" + dotted(other.path) + "'", "keep one of them; the other is at " + other.at.text()});
    }

    /// Sets `key`, with the source and location of `origin`.
    void set(const std::string& key, const std::string& value, const Written& origin) {
        if (const Written* other = find(key)) {
            if (other->source > origin.source) return;
            if (other->source == origin.source && other->value.items[0] != value) return conflict(origin, *other);
        }
        Written written = origin;
        written.path.back() = key;
        written.value = value;
        written.row = nullptr;
        if (key == "driver") written.row = find_row(path_.size() == 1 ? "lock.driver" : path_[0] + ".<name>.driver");
        all_.insert_or_assign(path_of(key), std::move(written));
    }

    void rename_keys() {
        if (driver_ == "sqlite") return;
        const auto rename = [&](const std::string& from, const std::string& to) {
            if (const auto written = take_alias(from)) set(to, written->value.items[0], *written);
        };
        rename("user", "username");
        rename("dbname", "database");
        rename("db", "database");
    }

    void read_url() {
        if (driver_takes("url")) return;
        auto url = take("url");
        if (const Written* address = find("address"); address && looks_like_url(address->value.items[0])) {
            auto other = take("address");
            if (url && other && url->source == other->source) return conflict(*url, *other);
            if (!url || (other && other->source > url->source)) url = std::move(other);
        }
        if (!url) return;
        const auto parsed = parse_connection_url(url->value.items[0]);
        if (const auto* complaint = std::get_if<Complaint>(&parsed)) return blame(*url, *complaint);
        apply_url(std::get<ConnectionUrl>(parsed), *url);
    }

    void apply_url(ConnectionUrl url, const Written& origin) {
        if (!driver_.empty() && driver_ != url.driver) return blame_other_driver(origin, url.driver);
        if (driver_.empty()) set("driver", url.driver, origin);
        driver_ = url.driver;

        const Written* password_file = find("password-file");
        // As in redis-cli, redis://word@host gives a password, unless the password is given elsewhere.
        if (driver_ == "redis" && url.values.contains("username") && !url.values.contains("password") &&
            !url.values.contains("password-file") && !password_file && !find("password")) {
            url.values["password"] = url.values["username"];
            url.values.erase("username");
        }
        if (password_file && url.values.contains("password")) {
            if (password_file->source == origin.source) return conflict(origin, *password_file);
            if (password_file->source > origin.source)
                url.values.erase("password");
            else
                all_.erase(path_of("password-file"));
        }
        for (const auto& [key, value] : url.values) set(key, value, origin);
        if (!url.endpoints.empty()) {
            const Written* address = find("address");
            if (!address || address->source <= origin.source) url_endpoints_ = url.endpoints;
            set("address", address_of(driver_, url.endpoints), origin);
        }
        for (const auto& parameter : url.ignored)
            warnings_.push_back({origin.at,
                                 dotted(origin.path) + ": " + parameter + " has no equivalent and is ignored",
                                 "remove it; docs/reference/configuration.md lists the parameters that are read"});
    }

    void read_host_and_port() {
        auto host = take_alias("host");
        auto port = take_alias("port");
        const Written* address = find("address");
        if (address && host && host->source == address->source) return conflict(*host, *address);
        if (address && host && host->source < address->source) host.reset();
        if (address && port && port->source < address->source) port.reset();
        if (!host && !port) return;

        // The hosts come from `host` or from the address; a new host keeps the port of the address.
        std::optional<std::vector<Endpoint>> endpoints = std::vector<Endpoint>(1);
        if (address) endpoints = url_endpoints_.empty() ? parse_endpoints(address->value.items[0]) : url_endpoints_;
        const std::string inherited = endpoints ? endpoints->front().port : std::string();
        if (host) endpoints = parse_endpoints(host->value.items[0]);
        const Written* hosts = host ? &*host : address;
        if (!endpoints && hosts)
            return blame(*hosts, {"is not a host name or an IP address", "a URL belongs under the key 'url'"});
        if (!endpoints) return;
        if (port && !is_port(port->value.items[0]))
            return blame(*port, {"is not a port", "write a number from 1 to 65535"});

        for (auto& endpoint : *endpoints) {
            if (port && hosts && !endpoint.port.empty() && endpoint.port != port->value.items[0]) {
                if (hosts->source == port->source) return conflict(*port, *hosts);
                if (hosts->source > port->source) continue;
            }
            if (port) endpoint.port = port->value.items[0];
            if (endpoint.port.empty()) endpoint.port = inherited;
        }
        all_.erase(path_of("address"));
        if (const auto& origin = host ? host : port) set("address", address_of(driver_, *endpoints), *origin);
    }

    const std::vector<std::string> path_;
    std::map<std::string, Written>& all_;
    const Drivers* drivers_;
    std::vector<Diagnostic>& faults_;
    std::vector<Diagnostic>& warnings_;
    std::string driver_;                   ///< empty until a key or a URL names it
    std::vector<Endpoint> url_endpoints_;  ///< set if `address` came from a URL; without the default ports
};

}  // namespace

void translate_connections(std::map<std::string, Written>& all, const Drivers* drivers, std::vector<Diagnostic>& faults,
                           std::vector<Diagnostic>& warnings) {
    std::set<std::vector<std::string>> sections;
    for (const auto& [text, written] : all) {
        const std::string& top = written.path[0];
        if (top == "datasources" || top == "locks" || top == "lock")
            sections.emplace(written.path.begin(), written.path.end() - 1);
    }
    for (const auto& section : sections) ConnectionSection(section, all, drivers, faults, warnings).translate();
}

}  // namespace nebis::config
