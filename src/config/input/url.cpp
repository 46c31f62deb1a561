// SPDX-License-Identifier: Apache-2.0
#include "config/input/url.hpp"

#include "base/number.hpp"
#include "config/input/value_spellings.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace nebis::config {
namespace {

constexpr auto not_found = std::string_view::npos;
constexpr std::string_view encoding_hint =
    "percent-encode special characters in the user name and password: %40 for @, %2F for /, %3F for ?, %25 for %";

struct Scheme {
    std::string_view name;
    std::string_view driver;
    bool tls = false;
};
constexpr std::array url_schemes{Scheme{"postgres", "postgres"}, Scheme{"postgresql", "postgres"},
                                 Scheme{"mysql", "mysql"},       Scheme{"mariadb", "mysql"},
                                 Scheme{"redis", "redis"},       Scheme{"rediss", "redis", true},
                                 Scheme{"valkey", "redis"},      Scheme{"valkeys", "redis", true},
                                 Scheme{"sqlite", "sqlite"},     Scheme{"sqlite3", "sqlite"}};

/// Maps a query parameter to a driver's key. An empty `driver` means all drivers.
struct Parameter {
    std::string_view driver;
    std::string_view name;  ///< in lower case, without `-` and `_`
    std::string_view key;
};
constexpr auto url_parameters = std::to_array<Parameter>({{"", "user", "username"},
                                                          {"", "username", "username"},
                                                          {"", "password", "password"},
                                                          {"", "passwordfile", "password-file"},
                                                          {"", "db", "database"},
                                                          {"", "dbname", "database"},
                                                          {"", "database", "database"},
                                                          {"", "tls", "tls"},
                                                          {"", "tlscafile", "tls-ca-file"},
                                                          {"", "tlscertfile", "tls-cert-file"},
                                                          {"", "tlskeyfile", "tls-key-file"},
                                                          {"", "tlsservername", "tls-server-name"},
                                                          {"", "sslcert", "tls-cert-file"},
                                                          {"", "sslkey", "tls-key-file"},
                                                          {"", "connecttimeoutmillis", "connect-timeout-millis"},
                                                          {"postgres", "sslmode", "sslmode"},
                                                          {"postgres", "sslrootcert", "tls-ca-file"},
                                                          {"mysql", "sslca", "tls-ca-file"},
                                                          {"mysql", "serversslcert", "tls-ca-file"},
                                                          {"redis", "ssl", "tls"},
                                                          {"redis", "sslcacerts", "tls-ca-file"},
                                                          {"redis", "sslcertfile", "tls-cert-file"},
                                                          {"redis", "sslkeyfile", "tls-key-file"},
                                                          {"redis", "topology", "topology"},
                                                          {"redis", "mastername", "master-name"}});

/// Parameters that tune other client libraries and cannot matter to Nebis.
constexpr auto harmless_parameters = std::to_array<std::string_view>({"allowmultiqueries",
                                                                      "allowpublickeyretrieval",
                                                                      "applicationname",
                                                                      "autoreconnect",
                                                                      "cacheprepstmts",
                                                                      "characterencoding",
                                                                      "charset",
                                                                      "connectionlimit",
                                                                      "connectiontimezone",
                                                                      "parsetime",
                                                                      "pgbouncer",
                                                                      "preparethreshold",
                                                                      "rewritebatchedinserts",
                                                                      "rewritebatchedstatements",
                                                                      "servertimezone",
                                                                      "targetservertype",
                                                                      "targetsessionattrs",
                                                                      "tcpkeepalive",
                                                                      "useserverprepstmts",
                                                                      "useunicode",
                                                                      "zerodatetimebehavior"});

std::vector<std::string_view> pieces(std::string_view text, char separator) {
    std::vector<std::string_view> out;
    for (;;) {
        const auto at = text.find(separator);
        out.push_back(text.substr(0, at));
        if (at == not_found) return out;
        text.remove_prefix(at + 1);
    }
}

std::string_view without_blanks(std::string_view text) {
    const auto first = text.find_first_not_of(" \t\r\n");
    return first == not_found ? std::string_view{} : text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1);
}

std::optional<std::string> percent_decoded(std::string_view text) {
    std::string out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '%') {
            out += text[at];
            continue;
        }
        const auto hex = text.substr(at + 1, 2);
        unsigned byte = 0;
        const auto* const end = std::from_chars(hex.data(), hex.data() + hex.size(), byte, 16).ptr;
        if (end != hex.data() + 2 || byte == 0) return std::nullopt;
        out += static_cast<char>(byte);
        at += 2;
    }
    return out;
}

bool is_host(std::string_view host) {
    return host.starts_with('/') || std::ranges::all_of(host, [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                      std::string_view(".-_:%").find(c) != not_found;
           });
}

std::optional<Endpoint> parse_endpoint(std::string_view text) {
    std::string_view host = text;
    std::string_view port;
    if (text.starts_with("unix:/")) return Endpoint{std::string(text.substr(5)), {}};
    if (text.starts_with('[')) {
        const auto close = text.find(']');
        if (close == not_found || (close + 1 < text.size() && text[close + 1] != ':')) return std::nullopt;
        host = text.substr(1, close - 1);
        port = text.substr(std::min(close + 2, text.size()));
    } else if (std::ranges::count(text, ':') == 1) {  // with more, it is an IPv6 address without a port
        host = text.substr(0, text.find(':'));
        port = text.substr(host.size() + 1);
    }
    if (!is_host(host) || (!port.empty() && !is_port(port))) return std::nullopt;
    return Endpoint{std::string(host), std::string(port)};
}

class UrlParser {
public:
    ConnectionUrl result() && { return std::move(url_); }

    std::optional<Complaint> parse(std::string_view text) {
        jdbc_ = lower_case(text.substr(0, 5)) == "jdbc:";
        if (jdbc_) text.remove_prefix(5);
        if (auto complaint = read_scheme(text)) return complaint;
        if (url_.driver == "sqlite") return read_file_name(text);

        const auto question = text.find('?');
        const auto query = question == not_found ? std::string_view{} : text.substr(question + 1);
        auto path = text.substr(0, question);
        std::string_view authority;
        if (path.starts_with("//")) {
            const auto slash = path.find('/', 2);
            authority = path.substr(2, slash == not_found ? not_found : slash - 2);
            path = slash == not_found ? std::string_view{} : path.substr(slash + 1);
        } else if (!jdbc_ || url_.driver != "postgres") {  // jdbc:postgresql:shop names only the database
            return Complaint{"has no // before the host", "write " + scheme_ + "://user:password@host:port/database"};
        }
        // An unencoded / or ? in a password makes the rest of it look like a database name or a parameter.
        const auto query_at = query.find('@');
        if (path.find_first_of("@/") != not_found || (query_at != not_found && query_at < query.find('=')))
            return Complaint{"has an @ or a second / after the host", std::string(encoding_hint)};
        names_are_public_ = query_at == not_found;

        if (auto complaint = read_authority(authority)) return complaint;
        if (!set_decoded("database", path)) return bad_encoding();
        for (const auto pair : pieces(query, '&')) {
            if (pair.empty()) continue;
            const auto equals = pair.find('=');
            const auto name = percent_decoded(pair.substr(0, equals));
            const auto value = percent_decoded(equals == not_found ? "true" : pair.substr(equals + 1));
            if (!name || !value) return bad_encoding();
            if (auto complaint = read_parameter(*name, *value)) return complaint;
        }
        apply_tls_switches();
        return apply_ports();
    }

private:
    static Complaint bad_encoding() { return {"has an invalid percent-encoding", std::string(encoding_hint)}; }
    static Complaint bad_host() {
        return {"has an invalid host or port", "write host:port or [v6]:port; " + std::string(encoding_hint)};
    }

    std::optional<Complaint> read_scheme(std::string_view& text) {
        const auto colon = text.find(':');
        scheme_ = lower_case(text.substr(0, colon));
        // SQLAlchemy names its client library: postgresql+psycopg2.
        if (!scheme_.starts_with("redis") && !scheme_.starts_with("valkey"))
            scheme_.resize(std::min(scheme_.find('+'), scheme_.size()));
        const auto scheme = std::ranges::find(url_schemes, std::string_view(scheme_), &Scheme::name);
        if (colon == not_found || scheme == url_schemes.end())
            return Complaint{"is not a supported connection URL",
                             "begin with postgres://, mysql://, mariadb://, redis://, rediss://, valkey://, "
                             "jdbc:postgresql://, jdbc:mysql://, jdbc:mariadb:// or jdbc:sqlite:; for another store, "
                             "set `driver` too"};
        url_.driver = scheme->driver;
        if (scheme->tls) url_.values["tls"] = "true";
        text.remove_prefix(colon + 1);
        // These JDBC modes are ignored, because Nebis always picks the first writable host.
        for (const std::string_view mode : {"loadbalance:", "replication:", "sequential:", "failover:", "aurora:"})
            if (jdbc_ && url_.driver == "mysql" && text.starts_with(mode)) text.remove_prefix(mode.size());
        return std::nullopt;
    }

    // Libraries disagree on whether sqlite:///a.db is relative or absolute. A wrong guess would open an empty database.
    std::optional<Complaint> read_file_name(std::string_view text) {
        if (text.empty() || text.starts_with("//") || text.starts_with("file:") || text.find('?') != not_found)
            return Complaint{"does not name the SQLite file unambiguously", "write the file name under the key 'path'"};
        url_.values["path"] = text;
        return std::nullopt;
    }

    bool set_decoded(const char* key, std::string_view encoded) {
        const auto value = percent_decoded(encoded);
        if (value && !value->empty()) url_.values[key] = *value;
        return value.has_value();
    }

    std::optional<Complaint> read_authority(std::string_view authority) {
        if (const auto at = authority.rfind('@'); at != not_found) {
            const auto credentials = authority.substr(0, at);
            const auto colon = credentials.find(':');
            if (!set_decoded("username", credentials.substr(0, colon))) return bad_encoding();
            if (colon != not_found && !set_decoded("password", credentials.substr(colon + 1))) return bad_encoding();
            authority.remove_prefix(at + 1);
        }
        const auto hosts = percent_decoded(authority);
        if (!hosts) return bad_encoding();
        return read_hosts(*hosts);
    }

    std::optional<Complaint> read_hosts(std::string_view hosts) {
        if (hosts.empty()) return std::nullopt;
        auto endpoints = parse_endpoints(hosts);
        if (!endpoints) return bad_host();
        if (url_.endpoints.size() == 1)
            for (auto& endpoint : *endpoints)
                if (endpoint.port.empty()) endpoint.port = url_.endpoints.front().port;
        url_.endpoints = *std::move(endpoints);
        return std::nullopt;
    }

    std::optional<Complaint> read_parameter(const std::string& written, const std::string& value) {
        std::string name = lower_case(written);
        std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
        const auto known = std::ranges::find_if(url_parameters, [&](const Parameter& parameter) {
            return parameter.name == name && (parameter.driver.empty() || parameter.driver == url_.driver);
        });
        if (known != url_parameters.end()) {
            url_.values[std::string(known->key)] = value;
        } else if (name == "host" || name == "socket" || name == "unixsocket" || name == "localsocket") {
            return read_hosts(value);
        } else if (name == "port") {
            ports_ = value;
        } else if (name == "connecttimeout") {
            // The unit is seconds, except in the JDBC drivers for MySQL. For 0 (no limit), the default applies.
            const bool millis = url_.driver == "mysql" && written == "connectTimeout";
            const bool bare = value.find_first_not_of("0123456789") == std::string::npos;
            if (value != "0") url_.values["connect-timeout-millis"] = value + (bare && !millis ? "000" : "");
        } else if (name == "sslmode" && url_.driver == "mysql") {
            url_.values["ssl-mode"] = mysql_ssl_mode(value);
        } else if (url_.driver != "redis" &&
                   (name == "ssl" || name == "usessl" || name == "requiressl" || name == "verifyservercertificate")) {
            const auto flag = standard_spelling({.path = {}, .kind = Kind::flag}, value);
            if (flag != "true" && flag != "false" && flag != "1" && flag != "0")
                return Complaint{"has " + label(written) + " with an invalid value", "write true or false"};
            switches_[name == "usessl" ? "ssl" : name] = flag == "true" || flag == "1";
        } else if (std::ranges::find(harmless_parameters, name) == harmless_parameters.end()) {
            return unknown_parameter(written, name, value);
        }
        return std::nullopt;
    }

    // Ignoring a parameter must neither weaken TLS nor move the record table.
    std::optional<Complaint> unknown_parameter(const std::string& written, const std::string& name,
                                               const std::string& value) {
        const auto has = [&](std::string_view word) { return name.find(word) != std::string::npos; };
        if (has("ssl") || has("tls") || has("cert") || has("truststore") || has("keystore"))
            return Complaint{"has " + label(written) + ", a TLS option that Nebis does not support",
                             "remove it, and use the TLS keys of the driver in docs/reference/configuration.md"};
        const bool schema = name == "schema" || name == "currentschema" || name == "searchpath";
        if ((schema && value != "public") || name == "options" || name == "service")
            return Complaint{"has " + label(written) + ", which could select another record table",
                             "remove it; to choose a schema, use ALTER ROLE … SET search_path"};
        if (!schema) url_.ignored.push_back(label(written));
        return std::nullopt;
    }

    std::string label(const std::string& name) const {
        return names_are_public_ && is_host(name) ? "the parameter '" + name.substr(0, 64) + "'" : "a parameter";
    }

    static std::string mysql_ssl_mode(const std::string& value) {
        std::string mode = lower_case(value);
        std::ranges::replace(mode, '_', '-');
        if (mode == "disable") return "disabled";
        if (mode == "prefer") return "preferred";
        if (mode == "trust" || mode == "require") return "required";
        return mode == "verify-full" ? "verify-identity" : mode;
    }

    // Flags such as `useSSL` apply only if no TLS mode is set. They mean the same as in the library the URL is for.
    void apply_tls_switches() {
        const bool declined = switches_.contains("ssl") && !switches_["ssl"];
        const bool use = switches_["ssl"];
        const bool require = switches_["requiressl"];
        const bool verify = switches_["verifyservercertificate"];
        if (url_.driver == "postgres" && use) url_.values.emplace("sslmode", jdbc_ ? "verify-full" : "require");
        if (url_.driver == "postgres" && declined) url_.values.emplace("sslmode", "disable");
        if (url_.driver == "mysql" && declined && !require && !verify) url_.values.emplace("ssl-mode", "disabled");
        if (url_.driver != "mysql" || !(use || require || verify)) return;
        const char* mode = verify ? "verify-ca" : require ? "required" : "preferred";
        url_.values.emplace("ssl-mode", jdbc_ && scheme_ == "mysql" ? mode : "verify-identity");
    }

    std::optional<Complaint> apply_ports() {
        if (ports_.empty()) return std::nullopt;
        if (url_.endpoints.empty()) url_.endpoints.emplace_back();
        const auto ports = pieces(ports_, ',');
        if ((ports.size() != 1 && ports.size() != url_.endpoints.size()) || !std::ranges::all_of(ports, is_port))
            return bad_host();
        for (std::size_t i = 0; i < url_.endpoints.size(); ++i)
            url_.endpoints[i].port = ports[ports.size() == 1 ? 0 : i];
        return std::nullopt;
    }

    ConnectionUrl url_;
    std::string scheme_;
    bool jdbc_ = false;
    bool names_are_public_ = true;  ///< false if a parameter's name could be a piece of the password
    std::string ports_;
    std::map<std::string, bool> switches_;
};

}  // namespace

bool looks_like_url(std::string_view text) {
    if (lower_case(text.substr(0, 5)) == "jdbc:")
        return text.find(':', 5) != not_found && text.find(',') > text.find(':', 5);
    return text.find("://") != not_found && !text.starts_with("unix:");
}

std::variant<ConnectionUrl, Complaint> parse_connection_url(std::string_view text) {
    UrlParser parser;
    if (auto complaint = parser.parse(without_blanks(text))) return *std::move(complaint);
    return std::move(parser).result();
}

std::optional<std::vector<Endpoint>> parse_endpoints(std::string_view text) {
    std::vector<Endpoint> endpoints;
    for (const auto piece : pieces(text, ',')) {
        const auto written = without_blanks(piece);
        auto endpoint = parse_endpoint(written);
        if (!endpoint || written.empty()) return std::nullopt;
        endpoints.push_back(*std::move(endpoint));
    }
    return endpoints;
}

bool is_port(std::string_view text) { return base::parse_port(text) != 0; }

std::string address_of(std::string_view driver, const std::vector<Endpoint>& endpoints) {
    static const std::map<std::string_view, std::string> default_ports{
        {"postgres", "5432"}, {"mysql", "3306"}, {"redis", "6379"}, {"etcd", "2379"}, {"zookeeper", "2181"}};
    std::string address;
    for (const auto& endpoint : endpoints) {
        const std::string& host = endpoint.host;
        const std::string& port = endpoint.port.empty() ? default_ports.at(driver) : endpoint.port;
        if (!address.empty()) address += ',';
        if (host.starts_with('/')) {
            // PostgreSQL's clients name the folder of the socket.
            const bool folder = driver == "postgres" && host.find("/.s.PGSQL.") == std::string::npos;
            address += "unix:" + host + (folder ? "/.s.PGSQL." + port : "");
        } else if (host.find(':') != std::string::npos) {
            address += "[" + host + "]:" + port;
        } else {
            address += (host.empty() ? "127.0.0.1" : host) + ":" + port;
        }
    }
    return address;
}

}  // namespace nebis::config
