// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::identify {

/// Selects the parts of a body that are excluded from the hash, by exact JSON pointers in which "*" matches any one
/// member or element. A field of the same name elsewhere is kept, because it may be business data.
class NoiseFilter {
public:
    /// One bit for each path that still matches at the current position in the document.
    using Candidates = std::uint64_t;
    static constexpr std::size_t max_paths = 64;

    NoiseFilter() = default;
    /// **Errors**: `misconfigured` for an invalid JSON pointer, for "" (the whole body), and for too many paths.
    /// `query_parameters`: the names of the query parameters to leave out.
    static Result<NoiseFilter> make(std::span<const std::string> pointers,
                                    std::vector<std::string> query_parameters = {});

    /// `name` is spelled as in the query, so it may be percent-encoded.
    bool drops_query_parameter(std::string_view name) const;

    Candidates root() const noexcept { return root_; }

    struct Step {
        Candidates inside = 0;  ///< candidates for the value's children
        bool noise = false;     ///< the value itself is excluded
    };
    /// Goes `depth` → `depth` + 1, to the member `name` or the element `index`.
    Step member(Candidates candidates, std::size_t depth, std::string_view name) const noexcept {
        if (candidates != 0) candidates &= by_first(depth, first_byte(name));
        return candidates == 0 ? Step{} : fitting(candidates, depth, name);
    }
    Step element(Candidates candidates, std::size_t depth, std::size_t index) const noexcept;

private:
    static unsigned char first_byte(std::string_view name) noexcept {
        return name.empty() ? 0 : static_cast<unsigned char>(name.front());
    }
    Step fitting(Candidates candidates, std::size_t depth, std::string_view name) const noexcept;
    template <class Matches>
    Step step(Candidates candidates, std::size_t depth, Matches matches) const noexcept;

    /// The paths whose segment at `depth` is "*" or begins with this byte. This rules out most names quickly.
    Candidates& by_first(std::size_t depth, unsigned char first) noexcept { return by_first_[depth * 256 + first]; }
    Candidates by_first(std::size_t depth, unsigned char first) const noexcept {
        return by_first_[depth * 256 + first];
    }

    std::vector<std::vector<std::string>> paths_;
    std::vector<Candidates> by_first_;
    std::vector<std::string> query_parameters_;
    Candidates root_ = 0;
};

/// Which built-in fields are left out. For function calls they apply inside each argument ("/*/timestamp"), otherwise
/// at the top of the body ("/timestamp").
enum class DefaultNoise : std::uint8_t {
    none,         ///< `default-noise: false`
    client_time,  ///< `clientRequestTime`; the default
    all,          ///< `default-noise: true`: also `requestTime`, `timestamp`, `nonce`, `traceId` and `requestId`
};
std::span<const std::string_view> default_noise_names(DefaultNoise which) noexcept;
/// The built-in noise fields as JSON pointers into a body.
std::vector<std::string> default_noise(DefaultNoise which = DefaultNoise::client_time);

}  // namespace nebis::identify
