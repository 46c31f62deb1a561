// SPDX-License-Identifier: Apache-2.0
// Benchmark cases with made-up figures, for bench_verdicts_test.
#include "harness.hpp"

namespace nebis::bench {
namespace {

void within_bounds(Context& context) {
    context.at_least("rate", 0.7, {.count = 0.6, .aim = 0.8});
    context.at_most("latency", 1.1, {.count = 1.3, .aim = 1.2});
    context.at_least("ratio", 0.5, {.guarded = true, .aim = 0.8});
    context.report_median("absolute", {"requests", "req/s", {10, 90, 20}});
}

void too_low(Context& context) { context.at_least("rate", 0.5, {.count = 0.6, .aim = 0.4}); }
void too_high(Context& context) { context.at_most("latency", 1.4, {.count = 1.3, .aim = 1.2}); }

}  // namespace

std::span<const Case> cases() {
    static constexpr Case all[] = {
        {"within-bounds", "one aim is missed", within_bounds},
        {"too-low", "a lower bound is missed", too_low},
        {"too-high", "an upper bound is missed", too_high},
    };
    return all;
}

}  // namespace nebis::bench
