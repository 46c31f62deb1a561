// SPDX-License-Identifier: Apache-2.0
#include "identify/noise_watch.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace nebis::identify {
namespace {

constexpr std::size_t remembered_requests = 1024;

/// Ignores case, '_' and '-', so that request_id counts like requestId.
bool looks_like_noise(std::string_view name) {
    constexpr std::array<std::string_view, 10> names{"requestid", "requesttime", "timestamp", "ts",        "nonce",
                                                     "noncestr",  "traceid",     "sign",      "signature", "sentat"};
    std::array<char, 16> letters{};
    std::size_t size = 0;
    if (name.size() > letters.size()) return false;
    for (const char c : name)
        if (c != '_' && c != '-') letters[size++] = base::lower(c);
    return std::ranges::find(names, std::string_view(letters.data(), size)) != names.end();
}

/// Splits a request into its suspect fields and a hash of all the rest.
class Fingerprint {
public:
    explicit Fingerprint(const NoiseFilter& noise) : noise_(noise) {}

    void add(std::string_view text) { rest = rest * 31 + std::hash<std::string_view>{}(text); }

    void add_query(std::string_view query) {
        while (!query.empty()) {
            std::string_view value = base::next_piece(query, '&');
            const std::string_view name = base::next_piece(value, '=');
            if (noise_.drops_query_parameter(name)) continue;
            add(name);
            if (looks_like_noise(name))
                suspect("/", name, value);
            else
                add(value);
        }
    }

    /// `levels`: how many levels of objects may hold suspect fields.
    void add_members(const JsonTape& tape, std::uint32_t object, NoiseFilter::Candidates candidates, std::size_t depth,
                     std::size_t levels) {
        for (std::uint32_t i = object + 1; i < tape[object].end; i = tape[i].end) {
            const JsonNode& node = tape[i];
            const auto step = noise_.member(candidates, depth, node.name_view());
            if (step.noise) continue;
            add(node.name_view());
            if (node.kind == JsonKind::object && depth + 1 < levels) {
                add_members(tape, i, step.inside, depth + 1, levels);
            } else if (node.end == i + 1 && looks_like_noise(node.name_view())) {
                suspect(depth == 0 ? "/" : "/*/", node.name_view(), node.text_view());
            } else {
                for (std::uint32_t inner = i; inner < node.end; ++inner) {
                    add(tape[inner].name_view());
                    add(tape[inner].text_view());
                }
            }
        }
    }

    std::size_t rest = 0;
    std::vector<std::pair<std::string, std::size_t>> suspects;  ///< pointer and hash of the value

private:
    void suspect(std::string_view prefix, std::string_view name, std::string_view value) {
        suspects.emplace_back(std::string(prefix).append(name), std::hash<std::string_view>{}(value));
    }

    const NoiseFilter& noise_;
};

}  // namespace

bool NoiseWatch::due(std::chrono::steady_clock::time_point now, std::size_t body_bytes) noexcept {
    const std::int64_t second = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
    if (second_.load(std::memory_order_relaxed) != second) {
        second_.store(second, std::memory_order_relaxed);
        examined_.store(0, std::memory_order_relaxed);
    }
    const auto weight =
        static_cast<std::uint32_t>(std::min<std::size_t>(1 + body_bytes / bytes_per_request, requests_per_second));
    return examined_.load(std::memory_order_relaxed) < requests_per_second &&
           examined_.fetch_add(weight, std::memory_order_relaxed) < requests_per_second;
}

std::vector<std::string> NoiseWatch::examine(const Request& request, Body& body, const NoiseFilter& noise,
                                             std::string_view sender) {
    Fingerprint print(noise);
    print.add_query(request.query);
    bool has_fields = false;
    if (body.kind() != BodyKind::empty && body.kind() != BodyKind::raw) {
        const auto tape = body.document();
        has_fields = tape && !(*tape)->folded() && (**tape)[0].kind == JsonKind::object;
        if (has_fields) print.add_members(**tape, 0, noise.root(), 0, request.arguments ? 2 : 1);
    }
    if (print.suspects.empty()) return {};
    if (!has_fields) print.add(body.bytes());
    for (const std::string_view text : {std::string_view(request.path), sender}) print.add(text);

    Seen now{.rest = print.rest};
    const std::size_t count = std::min(print.suspects.size(), max_fields);
    for (std::size_t i = 0; i < count; ++i) now.values[i] = print.suspects[i].second;

    std::vector<std::string> fields;
    const std::lock_guard lock(mutex_);
    recent_.resize(remembered_requests);
    const Seen before = std::exchange(recent_[now.rest % remembered_requests], now);
    if (before.rest != now.rest) return fields;
    for (std::size_t i = 0; i < count; ++i) {
        const std::string& pointer = print.suspects[i].first;
        if (before.values[i] != now.values[i] && reported_.size() < max_reports && reported_.insert(pointer).second)
            fields.push_back(pointer);
    }
    return fields;
}

}  // namespace nebis::identify
