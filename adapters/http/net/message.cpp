// SPDX-License-Identifier: Apache-2.0
#include "message.hpp"

#include "framing.hpp"
#include "headers.hpp"
#include "identify/senders/sender.hpp"
#include "nebis/http.hpp"
#include "problems.hpp"
#include "reason_phrase.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <utility>

namespace nebis::http {

namespace {

/// The current time as an IMF-fixdate. Each thread formats it at most once a second.
std::string_view date_now() {
    thread_local std::chrono::sys_seconds made_at;
    thread_local std::array<char, 32> text{};
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    if (std::exchange(made_at, now) != now) std::format_to(text.data(), "{:%a, %d %b %Y %T} GMT", now);
    return text.data();
}

}  // namespace

HeadScanner::Found HeadScanner::scan(std::string_view bytes) {
    while (seen_ < bytes.size()) {
        const auto end = bytes.find('\n', seen_);
        const auto until = std::min(end, bytes.size());
        const auto part = bytes.substr(seen_, until - seen_);
        if (part.find('\0') != std::string_view::npos)
            return Fault{"bad-request", "the request head contains a NUL byte"};
        if (line_start_ < bytes.size() && lines_ > 0 && (bytes[line_start_] == ' ' || bytes[line_start_] == '\t'))
            return Fault{"bad-request", "a header line begins with whitespace: folded lines are not accepted"};
        if (lines_ == 0 && until - line_start_ > limits_.max_target + 64)
            return Fault{"target-too-long",
                         "the request target is longer than " + std::to_string(limits_.max_target) + " bytes"};
        if (until > limits_.max_bytes)
            return Fault{"headers-too-large",
                         "the headers are larger than " + std::to_string(limits_.max_bytes) + " bytes"};
        if (lines_ > 0 && until - line_start_ > max_field_line)
            return Fault{"headers-too-large",
                         "a header line is longer than " + std::to_string(max_field_line) + " bytes"};
        if (end == std::string_view::npos) {
            seen_ = bytes.size();
            return Incomplete{};
        }
        const auto line = bytes.substr(line_start_, end - line_start_);
        if (line.empty() || line.back() != '\r')
            return Fault{"bad-request", "a line of the request head ends without CR"};
        if (line.find('\r') != line.size() - 1)
            return Fault{"bad-request", "a line of the request head contains a bare CR"};
        line_start_ = seen_ = end + 1;
        if (line.size() == 1) return end + 1;  // the empty line
        if (++lines_ > limits_.max_lines + 1)  // the start line isn't a header
            return Fault{"headers-too-large",
                         "the request has more than " + std::to_string(limits_.max_lines) + " header lines"};
    }
    return Incomplete{};
}

std::variant<HeadFacts, Fault> check_head(const Head& head) {
    const auto bad = [](std::string detail) { return Fault{"bad-request", std::move(detail)}; };
    if (head.version != 10 && head.version != 11) return Fault{"version-not-supported", {}};
    if (head.method.empty()) return Fault{"not-implemented", "the method is unknown"};
    if (head.method == "CONNECT") return Fault{"not-implemented", "the method is not supported"};

    HeadFacts facts;
    FramingFields framing(head.version, true);
    std::size_t types = 0;
    for (const auto& header : *head.headers) {
        if (framing.reads(header.name)) {
            if (auto fault = framing.take(header.name, header.value)) return *std::move(fault);
        } else if (same_name(header.name, "Content-Type")) {
            if (++types > 1) return bad("there are two Content-Type headers");
            facts.content_type = header.value;
        } else if (same_name(header.name, "Expect") && head.version == 11) {
            if (!same_name(header.value, "100-continue")) return Fault{"expectation-failed", {}};
            facts.expects_continue = true;
        }
    }
    if (auto fault = framing.check()) return *std::move(fault);
    if (framing.host && framing.host->empty()) return bad("the Host header is empty");  // a proxy passes that on
    facts.content_length = framing.content_length;
    facts.chunked = framing.chunked;

    if (head.method == "OPTIONS" && head.target == "*") {
        facts.target.path = "*";
        return facts;
    }
    auto target = parse_target(head.target);
    if (!target) return bad(target.error().message());
    if (!target->authority.empty() && framing.host && !same_name(target->authority, *framing.host))
        return bad("the request target and the Host header name different hosts");
    facts.target = std::move(*target);
    return facts;
}

Result<Request> request_from(std::string_view method, std::string_view target, unsigned version,
                             std::vector<Header> headers, std::string body) {
    auto checked = check_head({method, target, version, &headers});
    if (auto* fault = std::get_if<Fault>(&checked)) {
        const auto& type = problem_type(fault->word);
        auto detail = fault->detail.empty() ? std::string(type.meaning) : std::move(fault->detail);
        return Error(ErrorKind::rejected_input, std::move(detail)).with_code(std::string(fault->word));
    }
    auto& facts = std::get<HeadFacts>(checked);
    Request request;
    request.method = std::string(method);
    request.path = std::move(facts.target.path);
    request.query = std::move(facts.target.query);
    request.content_type = std::move(facts.content_type);
    request.body = std::move(body);
    if (const auto* id = find_header(headers, "X-Request-Id")) request.request_id = sane_request_id(id->value);
    request.headers = std::move(headers);
    set_client_address(request, {});
    return request;
}

void set_client_address(Request& request, std::string address) {
    request.sender = std::make_shared<identify::Sender>(identify::Sender{.address = std::move(address)});
}

bool has_body(int status, std::string_view method) noexcept {
    return status != 204 && status != 304 && method != "HEAD";
}

std::string response_head(const Response& response, bool keep_alive, unsigned version, std::string memory) {
    std::string head = std::move(memory);
    head.clear();
    head.reserve(256);
    head += version == 10 ? "HTTP/1.0 " : "HTTP/1.1 ";
    head += std::to_string(response.status);
    head += ' ';
    head += reason_phrase(response.status);
    head += "\r\nDate: ";
    head += date_now();
    for (const auto& header : response.headers) {
        head += "\r\n";
        head += header.name;
        head += ": ";
        head += header.value;
    }
    if (response.status != 204 && response.status != 304) {
        head += "\r\nContent-Length: ";
        head += std::to_string(response.body.size());
    }
    if (!keep_alive)
        head += "\r\nConnection: close";
    else if (version == 10)
        head += "\r\nConnection: keep-alive";
    head += "\r\n\r\n";
    return head;
}

}  // namespace nebis::http
