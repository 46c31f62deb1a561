// SPDX-License-Identifier: Apache-2.0
#include "proxy/forwarding.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "headers.hpp"
#include "nebis/detail/defaults.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

bool spells_any(std::string_view name, const std::vector<std::string>& names) noexcept {
    return std::ranges::any_of(names, [&](const std::string& one) { return is_spelling_of(name, one); });
}

/// The gateway sends its own key. It asks for an uncompressed response, because a retry may accept other encodings,
/// and it has already answered `Expect`.
bool is_replaced_when_protected(const Client& client, std::string_view name) noexcept {
    return is_spelling_of(name, client.setup->key_header) || is_spelling_of(name, "Accept-Encoding") ||
           is_spelling_of(name, "Expect");
}

/// Go's HTTP client resends requests with these headers, which is why `headers.key` can be renamed.
bool is_renamed_key(const Client& client, std::string_view name) noexcept {
    return (is_spelling_of(name, nebis::detail::default_key_header) || is_spelling_of(name, "X-Idempotency-Key")) &&
           !is_spelling_of(client.setup->key_header, nebis::detail::default_key_header);
}

void append_target(std::string& out, const Head& request, const Endpoint& endpoint, std::string_view receipt_path) {
    if (receipt_path.empty() && (endpoint.path_prefix.empty() || request.target == "*")) {
        out += request.target;
        return;
    }
    out += endpoint.path_prefix;
    out += receipt_path.empty() ? request.path : receipt_path;
    out += request.target.substr(std::min(request.target.find('?'), request.target.size()));
}

void append_client_fields(std::string& out, const Client& client, const Forwarding& how) {
    const auto hops = max_forwards(client);
    bool needs_id = !client.request_id.empty();
    for (const Field& field : client.request.fields) {
        if (is_withheld(client, field.name) || base::equal_ignoring_case(field.name, "X-Forwarded-For")) continue;
        if (how.enforced && is_replaced_when_protected(client, field.name)) continue;
        if (!how.added.empty() && is_renamed_key(client, field.name)) continue;
        if (hops && base::equal_ignoring_case(field.name, "Max-Forwards")) continue;
        if (needs_id && base::equal_ignoring_case(field.name, "X-Request-Id")) {
            if (how.enforced && field.value != client.request_id) continue;  // it is not a valid id
            needs_id = false;
        }
        append_field(out, field.name, field.value);
    }
    if (hops) append_field(out, "Max-Forwards", std::to_string(*hops - 1));
    if (needs_id) append_field(out, "X-Request-Id", client.request_id);
}

void append_forwarding_fields(std::string& out, const Client& client) {
    const Head& request = client.request;
    out += "X-Forwarded-For: ";
    if (client.trusted)
        for (const Field& field : request.fields)
            if (base::equal_ignoring_case(field.name, "X-Forwarded-For")) out.append(field.value).append(", ");
    out.append(client.peer).append("\r\n");
    if (!client.trusted || !request.find("X-Forwarded-Proto"))
        append_field(out, "X-Forwarded-Proto", client.socket.secure() ? "https" : "http");
    if ((!client.trusted || !request.find("X-Forwarded-Host")) && !request.host.empty())
        append_field(out, "X-Forwarded-Host", request.host);
    out += request.version == 11 ? "Via: 1.1 nebis\r\n" : "Via: 1.0 nebis\r\n";
}

}  // namespace

bool is_withheld(const Client& client, std::string_view name) noexcept {
    if (spells_any(name, client.setup->reserved_headers)) return true;
    for (const std::string& one : client.setup->trusted_headers)
        if (is_spelling_of(name, one)) return !client.trusted || !base::equal_ignoring_case(name, one);
    return false;
}

std::string_view allowed_upgrade(const Client& client) noexcept {
    for (std::string_view offered = client.request.upgrade; !offered.empty();) {
        const auto protocol = base::trim(base::next_piece(offered, ','));
        for (const std::string& allowed : client.setup->upgrades)
            if (base::equal_ignoring_case(protocol, allowed)) return protocol;
    }
    return {};
}

std::string_view forwarded_client(const Client& client) {
    if (!client.trusted) return {};
    // The last hop that is not trusted, because that one may have invented those before it.
    std::string_view found;
    for (const Field& field : client.request.fields) {
        if (!base::equal_ignoring_case(field.name, "X-Forwarded-For")) continue;
        for (const std::string_view hop : http::list_items(field.value)) {
            const auto address = parse_ip_address(hop);
            if (!address)
                found = {};
            else if (found.empty() || !client.setup->trusts(*address))
                found = hop;
        }
    }
    return found;
}

std::optional<unsigned> max_forwards(const Client& client) noexcept {
    const Head& request = client.request;
    if (request.method != "OPTIONS" && request.method != "TRACE") return std::nullopt;
    return base::parse_number<unsigned>(request.value("Max-Forwards"));
}

bool may_leave_prefix(std::string_view path) {
    std::string decoded;
    for (std::size_t i = 0; i < path.size(); ++i) {
        char c = path[i];
        while (c == '%' && i + 2 < path.size() && base::hex_value(path[i + 1]) >= 0 &&
               base::hex_value(path[i + 2]) >= 0) {
            c = static_cast<char>(base::hex_value(path[i + 1]) * 16 + base::hex_value(path[i + 2]));
            i += 2;
        }
        decoded += c == '\\' || c == ';' ? '/' : c;
    }
    return decoded.ends_with("/..") || decoded.find("/../") != std::string::npos;
}

void append_request_head(std::string& out, const Client& client, const Upstream& upstream, const Endpoint& endpoint,
                         const Forwarding& how) {
    const Head& request = client.request;
    out.append(request.method).append(1, ' ');
    append_target(out, request, endpoint, how.receipt_path);
    out += " HTTP/1.1\r\n";
    append_field(out, "Host",
                 !upstream.host_header.empty() ? upstream.host_header
                 : request.host.empty()        ? endpoint.authority
                                               : request.host);
    append_client_fields(out, client, how);
    append_forwarding_fields(out, client);
    out += how.added;
    if (how.chunked)
        out += "Transfer-Encoding: chunked\r\n";
    else if (request.framing != Framing::none)
        append_field(out, "Content-Length", std::to_string(request.content_length.value_or(client.body.size())));
    if (const auto protocol = how.may_upgrade ? allowed_upgrade(client) : std::string_view(); !protocol.empty()) {
        out += "Connection: Upgrade\r\n";
        append_field(out, "Upgrade", protocol);
    } else if (upstream.idle.count() == 0 || (how.enforced && !upstream.reuse_for_protected)) {
        out += "Connection: close\r\n";
    }
    out += "\r\n";
}

void append_response_head(Client& client, const Head& response, Framing framing, bool is_protected) {
    const bool is_final = response.status >= 200;
    const http::Cors* cors = is_final && client.route && client.route->protects ? client.cors() : nullptr;
    std::string& out = client.socket.output();
    out.append("HTTP/1.1 ")
        .append(std::to_string(response.status))
        .append(1, ' ')
        .append(response.reason)
        .append("\r\n");
    if (is_final)
        for (const Header& cookie : client.auth_cookies) append_field(out, cookie.name, cookie.value);
    for (const Field& field : response.fields) {
        if (cors && http::is_cors_header(field.name)) continue;
        if (is_protected && (spells_any(field.name, client.setup->reserved_headers) ||
                             is_spelling_of(field.name, client.route->presentation->replayed_header)))
            continue;
        append_field(out, field.name, field.value);
    }
    if (cors) {
        Response added;
        cors->add_headers(client.request.value("Origin"), added);
        for (const Header& header : added.headers) append_field(out, header.name, header.value);
    }
    if (is_protected && !response.find("X-Request-Id")) append_field(out, "X-Request-Id", client.request_id);
    if (client.is_unenforced) out += "Idempotency-Status: unprotected\r\n";
    if (response.status == 101) {
        out += "Connection: Upgrade\r\n";
        append_field(out, "Upgrade", response.upgrade);
    } else if (is_final) {
        if (framing == Framing::chunked) out += "Transfer-Encoding: chunked\r\n";
        if (response.content_length && response.status != 204)
            append_field(out, "Content-Length", std::to_string(*response.content_length));
        if (framing == Framing::until_close) client.keep_alive = false;
        if (!client.decide_keep_alive())
            out += "Connection: close\r\n";
        else if (client.request.version == 10)
            out += "Connection: keep-alive\r\n";
    }
    out += "\r\n";
    if (is_final || response.status == 101) client.status = response.status;
}

void append_last_chunk(std::string& out, std::string_view trailer, const Client* from) {
    out += "0\r\n";
    for (const Field& field : parse_trailer(trailer)) {
        const bool frames = is_spelling_of(field.name, "Content-Length") ||
                            is_spelling_of(field.name, "Transfer-Encoding") || is_spelling_of(field.name, "Host");
        // A proxy in front does not check trailers, so even its identity headers are removed here.
        const bool withheld =
            from && (is_withheld(*from, field.name) || spells_any(field.name, from->setup->trusted_headers) ||
                     is_spelling_of(field.name, from->setup->key_header));
        if (!frames && !withheld) append_field(out, field.name, field.value);
    }
    out += "\r\n";
}

}  // namespace nebis::gateway
