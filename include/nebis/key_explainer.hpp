// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/configuration.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

/// Tries a key rule on requests without a store. This is what `nebis key explain` and `nebis lint` run.
namespace nebis {

struct KeyExplanation {
    std::vector<std::pair<std::string, std::string>> steps;  ///< the name of each step, and its result
    std::optional<Error> error;                              ///< why the request would be refused
    std::string record_id;                                   ///< empty if it is refused or runs without a key
};

/// What a key rule does to a series of requests. Requests are named by the numbers that were passed to `add`.
struct TrafficReport {
    struct Finding {
        enum class Kind : std::uint8_t {
            mismatch,  ///< different requests have one key; the later one is refused
            merged,    ///< different requests have one key; the later one gets the earlier one's response
            split,     ///< requests that look like retries have different keys; both run
            refused,   ///< the request has no valid key
        };
        Kind kind = Kind::split;
        std::string detail;  ///< the names of the fields that differ, or the reason; never a value
        std::size_t requests = 0;
        std::size_t first = 0, second = 0;  ///< one example; `second` is 0 for `refused`
    };
    std::size_t requests = 0, keys = 0, repeats = 0, keyless = 0;
    std::vector<Finding> findings;
};

/// **Threads**: one at a time.
class KeyExplainer {
public:
    /// **Errors**: `misconfigured`, as from `Configuration::check`.
    static Result<KeyExplainer> make(const Configuration& configuration, const Drivers& drivers, const Policy& policy);
    /// The operations that have a section in the configuration.
    static std::vector<std::string> configured_operations(const Configuration& configuration);

    std::string rule() const;  ///< in words
    /// Parts of the rule that probably change with each retry.
    std::vector<std::string> warnings() const;
    KeyExplanation explain(const Request& request) const;

    /// Adds a request to `traffic`. It keeps about 100 bytes for each field of a request with a new key.
    void add(const Request& request, std::size_t number);
    TrafficReport traffic() const;

private:
    struct State;
    explicit KeyExplainer(std::shared_ptr<State> state) : state_(std::move(state)) {}

    std::shared_ptr<State> state_;
};

}  // namespace nebis
