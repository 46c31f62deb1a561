// SPDX-License-Identifier: Apache-2.0
#include "client/url.hpp"

#include "base/ascii.hpp"
#include "client/call_scope.hpp"
#include "client/errors.hpp"

#include <algorithm>

namespace nebis::mongodb {
namespace {

constexpr std::int32_t default_connect_millis = 2000;
/// Server selection cannot be given a deadline, so it is repeated in steps of this length.
constexpr std::int32_t selection_step_millis = 25;

Error invalid_url() {
    return setup_error("url", "`url` is not a valid MongoDB connection string",
                       "write mongodb://user:password@host:port/database?option=value and check the options; in the "
                       "user and the password, write %40 for @, %3A for :, %2F for /, %3F for ? and %25 for %");
}

/// Accepts what other MongoDB clients do, and returns it as libmongoc needs it.
Result<std::string> normalized_url(const Options& options) {
    std::string url = options.url;
    url.erase(url.find_last_not_of(" \t\r\n") + 1).erase(0, url.find_first_not_of(" \t\r\n"));
    if (!url.starts_with("mongodb://") && !url.starts_with("mongodb+srv://")) return invalid_url();
    const std::size_t start = url.find("//") + 2, end = std::min(url.find_first_of("/?", start), url.size());
    // With an unencoded character, a part of the password would be taken for a host, and appear in errors.
    if (url.find('@', end) != std::string::npos || std::ranges::count(url, '@') > 1) return invalid_url();
    if (url[end] == '?') url.insert(end, "/");
    // Other clients take this word for "negotiate", which is what libmongoc does without the option.
    constexpr std::string_view negotiate = "authMechanism=DEFAULT";
    for (std::size_t at = url.find('?'); at != std::string::npos; at = url.find('&', at + 1)) {
        const std::string_view rest = std::string_view(url).substr(at + 1);
        if (!base::equal_ignoring_case(rest.substr(0, rest.find('&')), negotiate)) continue;
        url.erase(rest.size() == negotiate.size() ? at : at + 1, negotiate.size() + 1);
        break;
    }
    // The parser refuses login options without a user. The real name is set afterwards.
    if (!options.username.empty() && url.find('@') == std::string::npos) url.insert(start, "user@");
    return url;
}

Result<void> check_write_concern(const mongoc_uri_t* uri) {
    const auto w = lib().mongoc_write_concern_get_w(lib().mongoc_uri_get_write_concern(uri));
    if ((w == MONGOC_WRITE_CONCERN_W_DEFAULT || w == MONGOC_WRITE_CONCERN_W_MAJORITY) &&
        lib().mongoc_uri_get_option_as_bool(uri, MONGOC_URI_JOURNAL, true))
        return {};
    return setup_error(
        "write-concern",
        "`url` asks for a write concern other than a journaled majority, which can lose acknowledged records",
        "remove the options w and journal, or write w=majority");
}

Result<std::string> database_of(const Options& options, const mongoc_uri_t* uri) {
    const char* const in_url = lib().mongoc_uri_get_database(uri);
    std::string name = options.database.empty() && in_url ? in_url : options.database;
    if (name.empty() || name.size() > 63 || name.find_first_of("/\\. \"$") != std::string::npos)
        return setup_error("database", "the MongoDB store has no valid database name",
                           "add it to `url`, as in mongodb://host/shop, or set `database`");
    if (name == "admin" || name == "config" || name == "local")
        return setup_error("database", "MongoDB's own database '" + name + "' cannot hold records",
                           "set `database` to another one");
    return name;
}

}  // namespace

Result<Target> parse_target(const Options& options) {
    const CallScope silent(Deadline{});
    const auto url = normalized_url(options);
    if (!url) return url.error();
    bson_error_t unprintable{};
    Owned<mongoc_uri_t> owned(lib().mongoc_uri_new_with_error(url->c_str(), &unprintable), lib().mongoc_uri_destroy);
    mongoc_uri_t* const uri = owned.get();
    if (!uri) return invalid_url();
    if (auto safe = check_write_concern(uri); !safe) return safe.error();
    auto database = database_of(options, uri);
    if (!database) return database.error();
    if ((!options.username.empty() && !lib().mongoc_uri_set_username(uri, options.username.c_str())) ||
        (!options.password.empty() && !lib().mongoc_uri_set_password(uri, options.password.c_str())))
        return setup_error("setting", "the MongoDB user or password is not valid UTF-8", "correct its encoding");

    const auto connect = lib().mongoc_uri_get_option_as_int32(uri, MONGOC_URI_CONNECTTIMEOUTMS, default_connect_millis);
    if (connect < 0) return invalid_url();
    lib().mongoc_uri_set_option_as_int32(uri, MONGOC_URI_CONNECTTIMEOUTMS, connect);
    lib().mongoc_uri_set_option_as_int32(uri, MONGOC_URI_SERVERSELECTIONTIMEOUTMS, selection_step_millis);
    return Target{std::move(owned), *std::move(database), std::chrono::milliseconds(connect)};
}

}  // namespace nebis::mongodb
