// SPDX-License-Identifier: Apache-2.0
// The gateway's route patterns. The input is a pattern, a line feed and a request's path.
#include "base/ascii.hpp"
#include "claim.hpp"
#include "setup/paths.hpp"

#include <algorithm>
#include <cstdint>

using namespace nebis;
using namespace nebis::gateway;

namespace {

bool may_match(const PathPattern& pattern, std::string_view path) {
    return std::ranges::any_of(readings_of(path), [&](const auto& reading) { return pattern.matches(reading); });
}

/// Spellings that some server reads as `path`.
std::vector<std::string> disguises_of(const std::string& path) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string upper, escaped, escaped_slashes, backslashes, doubled, parameters;
    for (const char c : path) {
        const auto byte = static_cast<unsigned char>(c);
        const std::string escape{'%', digits[byte >> 4], digits[byte & 15]}, same(1, c);
        upper += base::upper(c);
        escaped += c == '/' ? same : escape;
        escaped_slashes += c == '/' ? escape : same;
        backslashes += c == '/' ? '\\' : c;
        doubled += c == '/' ? "//" : same;
        parameters += c == '/' ? ";a=b/" : same;
    }
    return {upper,       escaped,        "/" + escaped_slashes, "/" + backslashes, doubled,        "/" + parameters,
            path + "/.", "/x/.." + path, "/x/%2e%2E" + path,    "/x/..;" + path,   path + "/x/..", path + ";a"};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    std::string_view rest(reinterpret_cast<const char*>(data), std::min<std::size_t>(size, 256));
    const auto pattern = PathPattern::parse(base::next_piece(rest, '\n'));
    const std::string path = "/" + std::string(rest);

    const auto readings = readings_of(path);
    claim(!readings.empty() && readings.size() <= 8, "a path has a bounded number of readings");
    for (const auto& reading : readings)
        claim(reading.empty() || (reading.starts_with('/') && !reading.ends_with('/')), "a reading is normalised");
    if (!pattern) {
        claim(pattern.error().kind() == ErrorKind::misconfigured, "a bad pattern is a configuration error");
        return 0;
    }
    claim(pattern->equivalent_to(*pattern) && !pattern->more_specific_than(*pattern), "a pattern equals itself");
    if (!is_plain_path(path)) return 0;
    claim(readings.size() == 1, "a plain path has one reading");
    claim(pattern->matches(path) == pattern->matches(readings[0]), "a plain path matches as its reading does");
    if (pattern->matches(path))
        for (const auto& disguise : disguises_of(path))
            claim(may_match(*pattern, disguise), "no spelling evades a route");
    return 0;
}
