// SPDX-License-Identifier: Apache-2.0
#include "cluster.hpp"

#include "base/ascii.hpp"
#include "errors.hpp"
#include "toolkit/password_file.hpp"

#include <boost/json/parse.hpp>

#include <fstream>
#include <new>

namespace nebis::elasticsearch {
namespace {

constexpr std::size_t max_reply_bytes = std::size_t{1} << 30;  // a full batch of large responses

bool is_name(std::string_view name, std::string_view punctuation) {
    return name.size() <= 64 && std::ranges::all_of(name, [&](char c) {
               return (c >= 'a' && c <= 'z') || base::is_digit(c) || punctuation.find(c) != std::string_view::npos;
           });
}

Result<void> check_options(const Options& options, bool tls) {
    if (options.table.empty() || !is_name(options.table, "_"))
        return invalid_setting("`table-name` is not valid", "use 1 to 64 characters from a-z, 0-9 and _");
    if (!is_name(options.index_prefix, "_-.") || !is_name((options.index_prefix + options.table).substr(0, 1), ""))
        return invalid_setting("`index-prefix` is not valid",
                               "use up to 64 characters from a-z, 0-9, _, - and ., and start with a letter or digit");
    if (options.max_request_bytes < min_request_limit || options.max_request_bytes > max_request_limit)
        return invalid_setting("`max-request-bytes` is out of range", "set it to between 4MiB and 40MiB");
    const Credentials& login = options.credentials;
    if (login.username.empty() && !(login.password.empty() && login.password_file.empty()))
        return invalid_setting("password has no user", "set `username`");
    if (!login.api_key.empty() && (!login.username.empty() || !base::is_printable(login.api_key)))
        return invalid_setting("`api-key` cannot be used", "set it to the key's `encoded` value, and set no user");
    if (!tls && !(options.tls.ca_file.empty() && options.tls.cert_file.empty() && options.tls.server_name.empty()))
        return invalid_setting("TLS settings have no effect", "start `url` with https://, or set `tls: true`");
    for (const std::string* file : {&options.tls.ca_file, &options.tls.cert_file, &options.tls.key_file})
        if (!file->empty() && !std::ifstream(*file))
            return invalid_setting("TLS file " + *file + " cannot be read", "check its path and permissions");
    return {};
}

}  // namespace

Result<std::shared_ptr<Cluster>> Cluster::make(Options options) {
    auto nodes = parse_nodes(options.url, options.tls.enabled);
    if (!nodes) return nodes.error();
    Credentials& login = options.credentials;
    if (login.username.empty()) login.username = nodes->username;
    if (login.password.empty()) login.password = nodes->password;
    if (auto valid = check_options(options, nodes->tls); !valid) return valid.error();
    return std::make_shared<Cluster>(std::move(options), *std::move(nodes));
}

Result<http_client::Request> Cluster::request_for(const std::string& address, const Call& call) const {
    const Tls& tls = options_.tls;
    const Credentials& login = options_.credentials;
    const bool renamed = !tls.server_name.empty();
    http_client::Request request{
        .url = (nodes_.tls ? "https://" : "http://") + (renamed ? tls.server_name : address) + nodes_.path + call.path,
        .method = call.method,
        .username = login.username,
        .password = login.password,
        .ca_file = tls.ca_file,
        .cert_file = tls.cert_file,
        .key_file = tls.key_file,
        .connect_to = renamed ? address : "",
        .connect_timeout = options_.connect_timeout,
        .max_body_bytes = max_reply_bytes};
    if (!call.body.empty()) request.body = call.body;
    request.headers.push_back({"Content-Type", call.content_type});
    if (!login.api_key.empty()) request.headers.push_back({"Authorization", "ApiKey " + login.api_key});
    if (!login.password_file.empty()) {
        auto password = driver::read_password(login.password_file, "Elasticsearch", "elasticsearch-password-file");
        if (!password) return password.error();
        request.password = *std::move(password);
    }
    return request;
}

Result<Json> Cluster::send_to(const std::string& address, const Call& call, Deadline deadline) try {
    auto request = request_for(address, call);
    if (!request) return request.error();
    request->timeout = time_left(deadline);
    if (request->timeout.count() <= 0)
        return Error(ErrorKind::unavailable, "the deadline passed before a request was sent to the search cluster")
            .with_code("elasticsearch-timeout");
    const auto response = client_.send(*request);
    if (!response) return transport_error(response.error(), address);
    boost::json::error_code malformed;
    Json reply = boost::json::parse(response->body, malformed);
    if (response->status / 100 != 2) return server_error(response->status, member(reply, "error"));
    if (!reply.is_object()) return unexpected_reply();
    return reply;
} catch (const std::bad_alloc&) {
    return Error(ErrorKind::maybe_applied, "out of memory");
}

Result<Json> Cluster::send(const Call& call, bool repeatable, Deadline deadline) {
    std::size_t node = preferred_.load();
    for (auto untried = std::ssize(addresses()) - 1;; --untried) {
        const Deadline limit = repeatable ? deadline - time_left(deadline) / (untried + 1) * untried : deadline;
        auto reply = send_to(addresses()[node], call, limit);
        if (reply) return reply;
        Error error = repeatable ? of_a_read(reply.error()) : reply.error();
        if (error.kind() == ErrorKind::misconfigured) return error;
        node = (node + 1) % addresses().size();
        preferred_ = node;
        if (error.kind() == ErrorKind::maybe_applied || untried == 0 || time_left(deadline).count() <= 0) return error;
    }
}

}  // namespace nebis::elasticsearch
