// SPDX-License-Identifier: Apache-2.0
// A request as it comes over the wire: its head behind our scanner, taken apart, made a Request; and its headers sent
// back as an answer's.
#include "adapters/http/headers.hpp"
#include "adapters/http/net/message.hpp"
#include "adapters/http/problems.hpp"
#include "claim.hpp"
#include "nebis/http.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

using namespace nebis;
using namespace nebis::http;

namespace {

std::string_view take_until(std::string_view& rest, std::string_view end) {
    const auto piece = rest.substr(0, rest.find(end));
    rest.remove_prefix(std::min(rest.size(), piece.size() + end.size()));
    return piece;
}

HeadScanner::Found scan(std::string_view bytes, std::size_t slice) {
    HeadScanner scanner(HeadLimits{.max_bytes = 512, .max_lines = 8, .max_target = 64});
    for (std::size_t seen = slice;; seen += slice) {
        auto found = scanner.scan(bytes.substr(0, seen));
        if (!std::holds_alternative<HeadScanner::Incomplete>(found) || seen >= bytes.size()) return found;
    }
}

void look_at_path(const Request& request) {
    if (request.path == "*") return;
    claim(request.path.starts_with('/'), "a path begins with a slash");
    claim(request.path == "/" || !request.path.ends_with('/'), "and doesn't end with one");
    for (const char* other : {"//", "/./", "/../", ";", "\\", "%2F", "%5C", "%2f"})
        claim(request.path.find(other) == std::string::npos, "a path has one spelling");
    const auto again = parse_target(request.path + "?" + request.query);
    claim(again && again->path == request.path && again->query == request.query, "which stays as it is");
}

/// Whoever sends these headers back must not split the answer, nor keep what belongs to one caller.
void look_at_answer(const std::vector<Header>& headers) {
    std::vector<std::string> all;
    for (const Header& header : headers) all.push_back(header.name);
    for (const Header& header : replayed_headers(headers, all))
        for (const char* never : {"Set-Cookie", "Authorization", "WWW-Authenticate", "Connection", "Content-Length"})
            claim(!same_name(header.name, never), "a credential is never kept");
    const Response response{200, end_to_end(headers), "body", false};
    const std::string head = response_head(response, true, 11);
    std::size_t lines = 0;
    for (std::string_view rest = head; !rest.empty(); ++lines)
        claim(take_until(rest, "\r\n").find_first_of("\r\n") == rest.npos, "a line is whole");
    claim(lines == response.headers.size() + 4, "a header is one line");  // status, date, length, and the empty line
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
    const auto found = scan(bytes, std::max<std::size_t>(bytes.size(), 1)), sliced = scan(bytes, data[0] % 7 + 1);
    claim(found.index() == sliced.index(), "slices change nothing");
    const auto* const length = std::get_if<std::size_t>(&found);
    if (!length) return 0;
    claim(*length == std::get<std::size_t>(sliced), "a head ends in one place");

    std::string_view head = bytes.substr(0, *length - 2);
    std::string_view start = take_until(head, "\r\n");
    const std::string_view method = take_until(start, " "), target = take_until(start, " ");
    std::vector<Header> headers{{"Authorization", "canary"}};
    while (!head.empty()) {
        std::string_view line = take_until(head, "\r\n");
        const std::string_view name = take_until(line, ":");
        line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
        headers.push_back({std::string(name), std::string(line)});
    }
    look_at_answer(headers);

    const auto request =
        request_from(method, target, start == "HTTP/1.0" ? 10 : 11, headers, std::string(bytes.substr(*length)));
    if (request) {
        look_at_path(*request);
        return 0;
    }
    const Error& error = request.error();
    claim(error.kind() == ErrorKind::rejected_input, "a bad request is rejected input");
    claim(problem_type(error.code()).word == error.code(), "and has a problem type");
    claim(error.text().find("canary") == std::string::npos, "an error quotes no header");
    return 0;
}
