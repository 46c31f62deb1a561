// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "config/spring/starter.hpp"

#include <algorithm>
#include <set>

namespace nebis::config::spring {
namespace {

using Names = std::initializer_list<const char*>;

bool has_parameter(const std::string& url, Names names) {
    return std::ranges::any_of(words_of(url, "?&"), [&](const std::string& option) {
        return std::ranges::count(names, uniform(option.substr(0, option.find('=')))) > 0;
    });
}

std::string without_login(std::string url) {
    const auto start = url.find("//"), end = url.rfind('@');
    if (start < end && end != std::string::npos) url.erase(start + 2, end - start - 1);
    return url;
}

class Borrower {
public:
    Borrower(const Properties& properties, const std::string& file, SourceMerger& merger,
             std::vector<Diagnostic>& faults)
        : properties_(properties), file_{file}, merger_(merger), faults_(faults) {}

    void run() {
        const std::string selected = own("datasource-name").empty() ? "primary" : own("datasource-name");
        if (selected != "primary" && !has_address("datasources.primary") && own("datasources.primary.driver").empty() &&
            pool_of("primary").empty())
            merger_.all().erase("datasources.primary.create-schema");
        std::set<std::string> names{selected};
        for (const auto& [key, written] : merger_.all()) {
            if (written.path[0] == "datasources") names.insert(written.path[1]);
            if (key.ends_with(".datasource-name")) names.insert(own(key));
        }
        for (const std::string& name : names) borrow_store(name);
        const std::string lock = own("lock.driver");
        if (!has_address("lock") && (lock == "redis" || (lock.empty() && !records_in_redis_))) borrow_redis("lock");
    }

private:
    std::string own(const std::string& key) const {
        const auto found = merger_.all().find(key);
        return found == merger_.all().end() || found->second.value.items.empty() ? "" : found->second.value.items[0];
    }
    bool has_any(const std::string& section, Names keys) const {
        return std::ranges::any_of(keys, [&](const char* key) { return merger_.all().contains(section + "." + key); });
    }
    bool has_address(const std::string& section) const {
        return has_any(section, {"url", "address", "host", "port", "path"});
    }
    bool is_open(const std::string& key) const {
        return !merger_.all().contains(key) && !merger_.all().contains(key + "-file");
    }
    void offer(const std::string& key, const std::string& value, const Location& at) {
        if (!value.empty() && is_open(key)) merger_.read_property(key, value, at, true);
    }
    void offer(const std::string& key, const Property* from) {
        if (from && is_open(key)) offer(key, properties_.resolve(*from), from->at);
    }

    void borrow_store(const std::string& name) {
        const std::string section = "datasources." + name;
        const std::string driver = own(section + ".driver");
        if (has_address(section) || (!driver.empty() && driver != "redis")) return;
        if (driver.empty()) {
            if (const auto pool = pool_of(name); !pool.empty()) return borrow_database(section, pool);
            if (name != "primary" || may_have_a_database())
                return faults_.push_back({file_, "the active profiles show no URL for the data source '" + name + "'",
                                          "pass --set spring.profiles.active=NAME, or --set " + section +
                                              ".url=URL with username and password"});
        }
        records_in_redis_ = borrow_redis(section) || records_in_redis_;
    }

    bool may_have_a_database() const {
        return properties_.is_partial() || std::ranges::any_of(properties_.all(), [](const Property& property) {
                   const std::string name = uniform(property.name);
                   return name.starts_with("springdatasource") || name.starts_with("springjpa") ||
                          name.starts_with("mybatis") || property.value.starts_with("jdbc:");
               });
    }

    /// A key of the pool itself overrides the general one.
    const Property* pool_key(const std::string& pool, const std::string& key) const {
        for (const char* kind : {".hikari.jdbc-", ".hikari.", ".druid.", ".", ".jdbc-"})
            if (const Property* found = properties_.find(std::string(pool).append(kind).append(key));
                found && !found->value.empty())
                return found;
        return nullptr;
    }

    /// The prefix of the pool's properties, or nothing. A bean `masterDataSource` has the section `master`.
    std::string pool_of(std::string name) const {
        const std::string root = "spring.datasource";
        if (name == "primary" || name == "dataSource" || name == "dynamicDataSource") {
            if (pool_key(root, "url")) return "spring.datasource";
            name = properties_.text(root + ".dynamic.primary");
            if (name.empty()) name = pool_key(root + ".primary", "url") ? "primary" : "master";
        }
        for (const std::string& section : {name, name.substr(0, name.rfind("DataSource"))})
            for (const char* group : {".dynamic.datasource.", ".druid.", ".hikari.", "."})
                if (auto pool = std::string(root).append(group).append(section); pool_key(pool, "url")) return pool;
        return {};
    }

    void borrow_database(const std::string& section, const std::string& pool) {
        const Property& written = *pool_key(pool, "url");
        const auto faults_before = faults_.size();
        std::string url(base::trim(properties_.resolve(written)));
        if (faults_.size() > faults_before) return;
        const std::string remedy = "pass --set spring.profiles.active=NAME for a profile with a database server";
        if (url.empty()) return faults_.push_back({written.at, "'" + written.name + "' is empty", remedy});
        for (const std::string tracer : {"p6spy:", "log4jdbc:", "otel:", "tracing:", "aws-wrapper:"})
            if (url.starts_with("jdbc:" + tracer)) url.erase(5, tracer.size());
        for (const char* embedded : {"jdbc:h2:", "jdbc:hsqldb:", "jdbc:derby:", "jdbc:sqlite::memory:"})
            if (url.starts_with(embedded))
                return faults_.push_back(
                    {written.at, "only the service can read the records in an embedded database or in its memory",
                     "settle them with a resolver in the service, or " + remedy});
        if (url.starts_with("jdbc:sqlite:")) return offer(section + ".url", url, written.at);
        add_pool_options(pool, url);
        offer(section + ".url", url, written.at);
        if (!has_any(section, {"username", "user"})) {
            if (!has_parameter(url, {"user"})) offer(section + ".username", login_key(pool, "username"));
            if (!has_parameter(url, {"password"})) offer(section + ".password", login_key(pool, "password"));
        }
    }

    const Property* login_key(const std::string& pool, const std::string& key) const {
        const Property* found = pool_key(pool, key);
        return found || !pool.starts_with("spring.datasource.druid.") ? found : pool_key("spring.datasource", key);
    }

    /// Options outside the URL must not be lost if they turn on TLS or select a schema.
    void add_pool_options(const std::string& pool, std::string& url) const {
        const auto add = [&](const std::string& name, const Property* option) {
            if (option && !has_parameter(url, {uniform(name).c_str()}))
                url += (url.find('?') == std::string::npos ? "?" : "&") + name + "=" + properties_.resolve(*option);
        };
        if (url.starts_with("jdbc:postgresql:")) add("currentSchema", properties_.find(pool + ".hikari.schema"));
        for (const std::string name : {"ssl", "sslmode", "useSSL", "requireSSL", "verifyServerCertificate", "sslcert",
                                       "sslkey", "sslrootcert", "serverSslCert", "currentSchema"})
            for (const char* group : {"data-source-properties.", "connect-properties."})
                add(name, pool_key(pool, group + name));
    }

    /// Returns false if the service names no Redis. Spring's default of localhost does not count.
    bool borrow_redis(const std::string& section) {
        const std::string prefix = "spring.data.redis.";
        const auto text = [&](const char* key) { return properties_.text(prefix + key); };
        const auto set = [&](const char* key, const std::string& value) { offer(section + "." + key, value, file_); };
        const auto copy = [&](const char* key, const char* from) {
            offer(section + "." + key, properties_.find(prefix + from));
        };
        if (!text("sentinel.nodes").empty()) {
            set("topology", "sentinel");
            copy("address", "sentinel.nodes");
            copy("master-name", "sentinel.master");
            copy("sentinel-username", "sentinel.username");
            copy("sentinel-password", "sentinel.password");
            copy("database", "database");
        } else if (!text("cluster.nodes").empty()) {
            set("topology", "cluster");
            copy("address", "cluster.nodes");
        } else if (!text("url").empty()) {
            const bool has_own_login =
                has_any(section, {"username", "user"}) && has_any(section, {"password", "password-file"});
            if (has_own_login)
                offer(section + ".url", without_login(text("url")), properties_.find(prefix + "url")->at);
            else
                copy("url", "url");
        } else {
            std::string host = text("host");
            const std::string port = text("port");
            if (host.empty() && port.empty() && text("password").empty() && text("database").empty()) return false;
            if (host.find(':') != std::string::npos && !host.starts_with('[')) host = "[" + host + "]";
            set("address", (host.empty() ? "localhost" : host) + ":" + (port.empty() ? "6379" : port));
            copy("database", "database");
        }
        set("driver", "redis");
        if (!has_any(section, {"url", "username", "user"})) {
            copy("username", "username");
            copy("password", "password");
        }
        const std::string tls = uniform(text("ssl.enabled"));
        if (tls.empty() ? !text("ssl.bundle").empty() : tls == "true" || tls == "yes" || tls == "on" || tls == "1")
            set("tls", "true");
        return true;
    }

    const Properties& properties_;
    const Location file_;
    SourceMerger& merger_;
    std::vector<Diagnostic>& faults_;
    bool records_in_redis_ = false;
};

}  // namespace

void borrow_connections(const Properties& properties, const std::string& file, SourceMerger& merger,
                        std::vector<Diagnostic>& faults) {
    Borrower(properties, file, merger, faults).run();
}

}  // namespace nebis::config::spring
