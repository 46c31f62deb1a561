// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "claim.hpp"
#include "identify/body/canonical.hpp"
#include "slow_canonical.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::slow {

/// The request hash beside the slow canoniser. The input is two bodies with a byte 0x1F between them: whether they mean
/// the same must be answered alike by both.
class Comparison {
public:
    using Canoniser = std::optional<std::string>(std::string_view body, const std::vector<Path>& noise);

    Comparison(std::string content_type, Canoniser* canoniser)
        : content_type_(std::move(content_type)), canoniser_(canoniser) {}

    void look(const std::uint8_t* data, std::size_t size) const {
        const std::string_view input(reinterpret_cast<const char*>(data), size);
        const auto cut = std::min(input.find('\x1F'), size);
        const auto first = look(input.substr(0, cut)), second = look(input.substr(std::min(cut + 1, size)));
        if (first && second)
            claim((first->hash == second->hash) == (first->text == second->text),
                  "two bodies have one hash if, and only if, they mean the same");
    }

private:
    struct Seen {
        RequestHash hash;
        std::string text;
    };

    std::optional<Seen> look(std::string_view body) const {
        if (body.empty()) return std::nullopt;  // no body: neither canoniser is asked
        static const identify::NoiseFilter filter =
            identify::NoiseFilter::make(std::array<std::string, 3>{"/nonce", "/items/*/ts", "/a/0"}).value();
        static const std::vector<Path> noise{{"nonce"}, {"items", "*", "ts"}, {"a", "0"}};
        const auto hash = identify::hash_request(request(body), filter, {});
        const bool json = content_type_ == "application/json";
        const auto text = canoniser_(json && body.starts_with("\xEF\xBB\xBF") ? body.substr(3) : body, noise);
        if (!text) {
            // Such a body is refused, or hashed as bytes: then a blank or a separator at its end counts.
            const auto longer = identify::hash_request(request(std::string(body) + (json ? " " : "&")), filter, {});
            claim(!hash || !longer || *hash != *longer, "both make a body canonical, or none does");
            return std::nullopt;
        }
        claim(hash.has_value(), "a body that can be made canonical has a hash");
        // As long as an escaped text is, and with exponents that nobody may send.
        const identify::HashLimits wide{.max_bytes = 1 << 24, .numbers = {.max_digits = 2000, .max_exponent = 10'000}};
        if (!text->empty()) {
            const auto respelled = identify::hash_request(request(*text), {}, wide);
            claim(respelled && *respelled == *hash, "another spelling has the same hash");
        }
        return Seen{*hash, *text};
    }

    Request request(std::string_view body) const {
        return {.method = "POST", .path = "/x", .content_type = content_type_, .body = std::string(body)};
    }

    std::string content_type_;
    Canoniser* canoniser_;
};

}  // namespace nebis::slow
