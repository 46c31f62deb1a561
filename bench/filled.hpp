// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "harness.hpp"
#include "nebis/store.hpp"
#include "workload.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace nebis::bench {

inline Deadline in_a_while() { return std::chrono::steady_clock::now() + std::chrono::minutes(5); }

/// A record table that somebody has filled with finished records, and a session to begin on.
class Filled {
public:
    /// `warm_up` reads the table into memory, and may hold what has to live as long as the table does. `seed`: of the
    /// new keys.
    Filled(std::shared_ptr<Store> store, std::uint64_t seed, std::function<void()> warm_up = {});

    /// Brings back what the machine has taken out of its page cache since: begins shall be measured, not its disk.
    void warm_up() {
        if (warm_up_) warm_up_();
    }

    /// Begins so many new keys in one commit, anywhere among those that are there; how long that took, in microseconds.
    double begin(std::size_t size = 1);
    Store& store() { return *store_; }

private:
    std::function<void()> warm_up_;
    Keys keys_;
    std::shared_ptr<Store> store_;
    std::unique_ptr<StoreSession> session_;
};

/// Key number `i` of `rows` is "shop-7/createOrder/" and the 16 hexadecimal digits of `i` times this.
constexpr std::uint64_t distance(std::size_t rows) { return (std::uint64_t{1} << 62) / rows; }

/// A table with so many rows, whose retention has ended if `over`.
using Fill = std::function<std::unique_ptr<Filled>(std::size_t rows, bool over)>;

/// Times begins, alone and in batches, in tables of these sizes.
void begins_that_grow(Context& context, const std::string& name, const std::vector<std::size_t>& sizes,
                      const Fill& fill, Limits limits = {.guarded = true, .aim = 1.5});

/// Times begins while clean-up deletes expired records, in the steps and with the pauses of the schedule.
void begins_beside_clean_up(Context& context, const std::string& name, std::size_t rows, const Fill& fill);

}  // namespace nebis::bench
