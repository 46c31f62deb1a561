// SPDX-License-Identifier: Apache-2.0
#include "keys/captures.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

namespace nebis::app {
namespace {

namespace json = boost::json;

std::string_view without_blanks(std::string_view text) {
    if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
    return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

std::string_view take_line(std::string_view& text) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    return without_blanks(line);
}

const std::string* header_of(const Request& request, std::string_view name) {
    const auto found = request.header(name);
    return found ? *found : nullptr;
}

/// Call it after the headers are set.
void set_target(Request& request, std::string_view url) {
    url = url.substr(0, url.find('#'));
    if (!url.starts_with('/') && !url.empty()) {  // https://host/path, host/path or {{host}}/path
        if (const auto scheme = url.find("://"); scheme < url.find('/')) url.remove_prefix(scheme + 3);
        const std::string_view host = url.substr(0, url.find_first_of("/?"));
        if (!header_of(request, "Host") && !host.starts_with("{{"))
            request.headers.push_back({"Host", std::string(host)});
        url.remove_prefix(host.size());
    }
    const std::size_t mark = std::min(url.size(), url.find('?'));
    request.path = mark == 0 ? "/" : url.substr(0, mark);
    request.query = url.substr(std::min(url.size(), mark + 1));
}

void set_content_type(Request& request, std::string_view fallback) {
    if (!header_of(request, "Content-Type") && !fallback.empty())
        request.headers.push_back({"Content-Type", std::string(fallback)});
    if (const auto* type = header_of(request, "Content-Type")) request.content_type = *type;
}

const json::value* first_of(const json::value& object, std::initializer_list<const char*> names) {
    for (const char* name : names)
        if (const auto* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
            found && !found->is_null())
            return found;
    return nullptr;
}

std::string text_of(const json::value* value) {
    return !value ? std::string() : value->is_string() ? std::string(value->get_string()) : json::serialize(*value);
}

/// Reads name-value pairs from a JSON object or from a HAR list.
std::vector<Header> pairs_of(const json::value* given) {
    std::vector<Header> pairs;
    if (given && given->is_array())
        for (const json::value& pair : given->get_array())
            pairs.push_back({text_of(first_of(pair, {"name", "key"})), text_of(first_of(pair, {"value"}))});
    if (!given || !given->is_object()) return pairs;
    for (const auto& member : given->get_object()) {
        const json::array* const list = member.value().if_array();
        for (const json::value& value : list ? *list : json::array(1, member.value()))
            pairs.push_back({std::string(member.key()), text_of(&value)});
    }
    return pairs;
}

Result<void> read_entry(const json::value& entry, std::size_t number, const OnRequest& on_request) {
    const json::value* const inner = first_of(entry, {"request"});
    const json::value& given = inner && inner->is_object() ? *inner : entry;
    const json::value* const url = first_of(given, {"url", "uri", "path"});
    const json::value* const posted = first_of(given, {"postData"});
    const json::value* const body = posted ? first_of(*posted, {"text"}) : first_of(given, {"body", "arguments"});
    if (!url && !body)
        return Error(ErrorKind::misconfigured, "entry " + std::to_string(number) + " has no url, path or body", {},
                     R"(write {"method":"POST","url":"/orders","headers":{...},"body":...} on each line)");
    Request request;
    request.headers = pairs_of(first_of(given, {"headers"}));
    std::erase_if(request.headers, [](const Header& header) { return header.name.starts_with(':'); });  // HTTP/2
    request.method = text_of(first_of(given, {"method"}));
    if (url && request.method.empty()) request.method = "POST";
    for (char& c : request.method) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    if (url) set_target(request, text_of(url));
    request.body = text_of(body);
    if (posted && !body)
        for (const Header& pair : pairs_of(first_of(*posted, {"params"})))
            request.body += (request.body.empty() ? "" : "&") + pair.name + "=" + pair.value;
    request.arguments = first_of(given, {"arguments"}) != nullptr;
    const bool looks_like_json = request.body.starts_with('{') || request.body.starts_with('[');
    set_content_type(request, posted            ? text_of(first_of(*posted, {"mimeType"}))
                              : looks_like_json ? "application/json"
                                                : "");
    request.principal = text_of(first_of(entry, {"caller", "principal"}));
    request.tenant = text_of(first_of(entry, {"tenant"}));
    return on_request(std::move(request), number, text_of(first_of(entry, {"operation"})));
}

}  // namespace

Result<Request> parse_http_file(std::string_view text) {
    Request request;
    if (const auto bare = without_blanks(text); bare.starts_with('{') || bare.starts_with('[')) {
        request.body = bare;
        set_content_type(request, "application/json");
        return request;
    }
    const auto is_comment = [](std::string_view line) {
        return line.starts_with('#') || line.starts_with("//") || line.starts_with('@');
    };
    std::size_t number = 0;
    std::string_view start;
    for (; !text.empty() && (start.empty() || is_comment(start)); ++number) start = take_line(text);
    const std::size_t blank = start.find_first_of(" \t");
    request.method = start.substr(0, blank);
    if (blank == std::string_view::npos ||
        !std::ranges::all_of(request.method, [](char c) { return c >= 'A' && c <= 'Z'; }))
        return Error(ErrorKind::misconfigured,
                     "line " + std::to_string(std::max<std::size_t>(number, 1)) + " is not a request line", {},
                     "start with a line such as POST /orders, then the headers, an empty line and the body");
    for (std::string_view line; ++number, !(line = take_line(text)).empty();) {
        if (is_comment(line)) continue;
        const std::size_t colon = line.find(':');
        if (colon == std::string_view::npos || colon == 0 || line.starts_with('{'))
            return Error(ErrorKind::misconfigured, "line " + std::to_string(number) + " is not a header", {},
                         "put an empty line between the headers and the body");
        request.headers.push_back(
            {std::string(line.substr(0, colon)), std::string(without_blanks(line.substr(colon + 1)))});
    }
    const std::string_view target = without_blanks(start.substr(blank));
    set_target(request, target.substr(0, target.find(' ')));

    // Without a length that fits, the body ends before the next request or the editor's last line break.
    std::size_t length = SIZE_MAX;
    if (const auto* given = header_of(request, "Content-Length"))
        std::from_chars(given->data(), given->data() + given->size(), length);
    if (length > text.size() || !without_blanks(text.substr(length)).empty()) {
        text = text.starts_with("###") ? "" : text.substr(0, text.find("\n###"));
        length = text.find_last_not_of("\r\n") + 1;
    }
    request.body = text.substr(0, length);
    set_content_type(request, {});
    return request;
}

Result<void> read_capture(std::string_view text, const OnRequest& on_request) {
    json::parse_options options;
    options.max_depth = 128;
    options.allow_invalid_utf8 = true;
    boost::system::error_code error;
    const json::value whole = json::parse(without_blanks(text), error, {}, options);
    std::size_t number = 0;
    if (!error) {
        const json::value* const log = first_of(whole, {"log"});
        const json::value* const entries = log ? first_of(*log, {"entries"}) : &whole;
        if (!entries || !entries->is_array()) return read_entry(whole, 1, on_request);
        for (const json::value& entry : entries->get_array())
            if (auto read = read_entry(entry, ++number, on_request); !read) return read;
        return {};
    }
    while (!text.empty()) {
        const std::string_view line = take_line(text);
        ++number;
        if (line.empty()) continue;
        const json::value entry = json::parse(line, error, {}, options);
        if (error)
            return Error(ErrorKind::misconfigured, "line " + std::to_string(number) + " is not JSON", error.message(),
                         "pass a complete HAR file, or one JSON object on each line");
        if (auto read = read_entry(entry, number, on_request); !read) return read;
    }
    return {};
}

}  // namespace nebis::app
