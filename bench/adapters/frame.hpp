// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <string>

/// The frame of `make bench-adapters`. Each adapter has a program, `nebis-bench-adapter-<name>`, that calls `measure`.
namespace nebis::bench {

struct Adapter {
    std::string name;
    /// Returns entries for `nebis.idempotent`, as the inside of a YAML flow map. May be unset.
    std::function<std::string()> settings;
    /// Handles `count` requests without Nebis, and returns the number per second.
    std::function<double(std::size_t count)> plain;
    /// The same through the adapter, on a new engine. Each request has a key from `new_key`, and a handler that does
    /// nothing.
    std::function<double(const Engine& engine, std::size_t count)> with_nebis;
    double aim = 0.7;  ///< for the ratio
};

struct Sizes {
    std::size_t count = 20'000;
    std::size_t rounds = 5;
};

Sizes read_sizes(int argc, char** argv);
/// `settings` are entries for `nebis.idempotent`.
Engine engine_with(const std::string& settings);
double median(std::vector<double> rates);
/// Returns a key that this process has not used.
std::string new_key();
std::string body_for(const std::string& key);
double per_second(std::size_t count, std::chrono::steady_clock::time_point start);

/// A program's `main`. Prints one table row for each store: the medians of the adapter, of the same without Nebis and
/// of `Engine::run_batch`, and the first divided by the lower of the other two.
int measure(int argc, char** argv, const Adapter& adapter);

}  // namespace nebis::bench
