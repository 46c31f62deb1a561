// SPDX-License-Identifier: Apache-2.0
// Large JSON is packed. Blanks that make a body large must change neither its hash nor its values.
#include "claim.hpp"
#include "identify/body/canonical.hpp"
#include "identify/body/json_tape.hpp"

#include <array>
#include <cstdint>
#include <string>

using namespace nebis;
using identify::JsonTape;

namespace {

Request json_request(std::string body) {
    return {.method = "POST", .path = "/x", .content_type = "application/json", .body = std::move(body)};
}

template <class Value>
bool same(const Result<Value>& a, const Result<Value>& b) {
    return a && b ? *a == *b : !a && !b;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const auto noise =
        identify::NoiseFilter::make(std::array<std::string, 3>{"/nonce", "/items/*/ts", "/a/0"}).value();
    const std::string text(reinterpret_cast<const char*>(data), size);
    const Request small = json_request(text);
    const Request large = json_request(text + std::string(JsonTape::max_unfolded_bytes + 1, ' '));

    JsonTape tape;
    const bool valid = tape.parse_json(small.body, {}).has_value();
    claim(tape.parse_or_fold_json(large.body, {}).has_value() == valid, "both readers accept the same bodies");
    if (!valid) return 0;
    for (const char* pointer : {"/a", "/a/1", "/items/0/id"})
        claim(same(small.text(pointer), large.text(pointer)), "both readers find the same value");

    // A body with a number beyond the limits is hashed as bytes, so any blank changes its hash.
    const auto hash = identify::hash_request(small, noise, {});
    if (same(hash, identify::hash_request(json_request(text + ' '), noise, {})))
        claim(same(hash, identify::hash_request(large, noise, {})), "both readers give the same hash");
    return 0;
}
