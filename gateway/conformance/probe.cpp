// SPDX-License-Identifier: Apache-2.0
#include "conformance/probe.hpp"

#include "base/ascii.hpp"
#include "base/credential_headers.hpp"
#include "base/digest.hpp"
#include "callers/fetch.hpp"
#include "callers/fields.hpp"

#include <algorithm>
#include <array>
#include <future>

namespace nebis::gateway::conformance {
namespace {

constexpr std::size_t simultaneous_requests = 8;
constexpr std::string_view placeholder = "{unique}";
constexpr std::size_t unique_digits = 12;
constexpr int simultaneous_rounds = 3;
constexpr std::size_t longest_key_length = 255;

/// A version 4 UUID, which servers with a fixed key format are most likely to accept.
std::string new_key() {
    std::array<unsigned char, 16> bytes{};
    if (!base::fill_random(bytes)) throw IdempotentException({ErrorKind::internal, "cannot generate random keys"});
    bytes[6] = (bytes[6] & 0x0f) | 0x40;
    bytes[8] = (bytes[8] & 0x3f) | 0x80;
    std::string key = base::to_hex(bytes);
    for (const std::size_t at : {8, 13, 18, 23}) key.insert(at, "-");
    return key;
}

std::string new_key_of_length(std::size_t length) {
    std::string key = new_key();
    key.resize(length, 'a');
    return key;
}

void set_header(std::vector<Header>& headers, const Header& header) {
    std::erase_if(headers, [&](const Header& one) { return base::equal_ignoring_case(one.name, header.name); });
    headers.push_back(header);
}

/// What is sent besides the key.
struct Message {
    std::vector<Header> headers;
    std::string body;
    bool quoted = false;
};

class Prober {
public:
    explicit Prober(const Target& target) : target_(target), usual_{target.headers, target.body} {
        if (callers::header_values(usual_.headers, "Content-Type").empty())
            usual_.headers.push_back({"Content-Type", "application/json"});
    }

    Result<Observations> run() {
        Observations seen;
        const Message bare = usual_, quoted{usual_.headers, usual_.body, true};
        const bool prefer_quoted = target_.prefer_quoted_keys;
        Trial& preferred = prefer_quoted ? seen.quoted : seen.bare;
        Trial& other = prefer_quoted ? seen.bare : seen.quoted;
        preferred = trial(prefer_quoted ? quoted : bare);
        if (preferred.first.status == 0)
            return Error(ErrorKind::unavailable, "the server did not respond", preferred.first.body);
        other = trial(prefer_quoted ? bare : quoted);
        if (!succeeded(preferred.first) && !succeeded(other.first)) {
            return Error(ErrorKind::rejected_input, "the first request must succeed, but the server returned",
                         describe(preferred.first), "check the URL, and make the request valid with --body and -H");
        }
        seen.main = succeeded(preferred.first) ? preferred : other;
        usual_.quoted = succeeded(preferred.first) == prefer_quoted;

        if (target_.failing_body) seen.failing = trial(with_body(*target_.failing_body), 0, true);
        if (!target_.other_credential.empty()) {
            Message message = usual_;
            for (const auto& header : target_.other_credential) set_header(message.headers, header);
            seen.other_credential = reuse(message, seen.main.key);
        }
        // If a server stored the other credential's result under this key, the next check must not see that.
        if (target_.other_body) {
            const auto key = seen.other_credential ? used_key() : seen.main.key;
            seen.other_body = reuse(with_body(*target_.other_body), key);
        }
        seen.concurrent = simultaneous();
        seen.missing_key = send(usual_, std::nullopt);
        seen.malformed_key = send(bare, "\"" + new_key());
        seen.longest_key = trial(bare, longest_key_length);
        seen.overlong_key = send(bare, new_key_of_length(longest_key_length + 1));
        seen.after_401 = retry_after_401();
        return seen;
    }

private:
    Message with_body(const std::string& body) const { return {usual_.headers, body, usual_.quoted}; }

    Response send(const Message& message, const std::optional<std::string>& key) const {
        callers::Fetch request{target_.url, target_.ca_file, message.headers, message.body, 16 << 20, false};
        const std::string unique = unique_text(key.value_or(new_key()));
        for (std::size_t at = 0; (at = request.body->find(placeholder, at)) != std::string::npos;)
            request.body->replace(at, placeholder.size(), unique);
        if (key) request.headers.push_back({target_.key_header, message.quoted ? "\"" + *key + "\"" : *key});
        auto response = callers::fetch(request, std::chrono::steady_clock::now() + target_.timeout);
        if (!response) return {0, {}, response.error().message()};
        // Such a response says nothing about the rule that is being tested.
        if (response->status == 429) {
            throw IdempotentException(
                {ErrorKind::unavailable, "the server returned 429", {}, "raise its rate limit for this test"});
        }
        return std::move(*response);
    }

    std::string used_key() const {
        auto key = new_key();
        send(usual_, key);
        return key;
    }

    /// Stops after the first request if its result is not the expected one.
    Trial trial(const Message& message, std::size_t key_length = 0, bool should_fail = false) const {
        const auto key = [&] { return key_length == 0 ? new_key() : new_key_of_length(key_length); };
        Trial made{key(), key()};
        made.first = send(message, made.key);
        if (made.first.status == 0 || succeeded(made.first) == should_fail) return made;
        // The second key comes in between, so that a response that only changes with time does not look replayed.
        made.second = send(message, made.second_key);
        made.retry = send(message, made.key);
        return made;
    }

    Reuse reuse(const Message& different, const std::string& key) const {
        Reuse made{send(different, new_key())};
        if (!succeeded(made.control)) return made;
        made.reused = send(different, key);
        made.reused_again = send(different, key);
        return made;
    }

    /// Returns the first round that shows an overlap, or else the last.
    std::vector<Response> simultaneous() const {
        std::vector<Response> responses;
        for (int round = 0; round < simultaneous_rounds; ++round) {
            std::vector<std::future<Response>> pending;
            std::promise<void> start;  // destroyed before `pending`, so that an exception releases the threads
            const auto started = start.get_future().share();
            const auto key = new_key();
            while (pending.size() < simultaneous_requests) {
                pending.push_back(std::async(std::launch::async, [this, started, key] {
                    started.get();
                    return send(usual_, key);
                }));
            }
            start.set_value();
            responses.clear();
            for (auto& one : pending) responses.push_back(one.get());
            if (!std::ranges::all_of(responses, [&](const auto& one) { return same_result(one, responses[0]); })) break;
        }
        return responses;
    }

    std::optional<Response> retry_after_401() const {
        Message anonymous = usual_;
        if (std::erase_if(anonymous.headers, base::holds_credentials) == 0) return std::nullopt;
        const auto key = new_key();
        if (send(anonymous, key).status != 401) return std::nullopt;
        return send(usual_, key);
    }

    const Target& target_;
    Message usual_;
};

}  // namespace

Result<Header> parse_header(std::string_view line, std::string_view key_header) {
    const bool has_colon = line.find(':') != std::string_view::npos;
    const std::string name(base::next_piece(line, ':'));
    if (!has_colon || !callers::is_field_name(name) || !callers::is_field_value(line))
        return Error(ErrorKind::rejected_input, "write a header as 'Name: value'");
    if (base::equal_ignoring_case(name, key_header) || callers::is_hop_or_framing(name))
        return Error(ErrorKind::rejected_input, "the command sets " + name + " itself; remove it");
    return Header{name, std::string(base::trim(line))};
}

Result<Observations> probe(const Target& target) try {
    return Prober(target).run();
} catch (const IdempotentException& stopped) {
    return stopped.error();
}

std::string unique_text(std::string_view key) { return base::to_hex(base::sha256(key)).substr(0, unique_digits); }

bool succeeded(const Response& response) noexcept { return response.status / 100 == 2 || response.status == 303; }

bool same_result(const Response& a, const Response& b) {
    return a.status == b.status && a.body == b.body && header_of(a, "Location") == header_of(b, "Location");
}

std::string header_of(const Response& response, std::string_view name) {
    const auto values = callers::header_values(response.headers, name);
    return values.empty() ? std::string() : std::string(values[0]);
}

std::string describe(const Response& response) {
    if (response.status == 0) return "no response (" + response.body + ")";
    const auto body = base::trim(response.body);
    return std::to_string(response.status) + (body.empty() ? "" : " " + callers::printable(body, 72));
}

}  // namespace nebis::gateway::conformance
