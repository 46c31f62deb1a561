// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "request_log.hpp"
#include "world.hpp"

#include <map>

namespace nebis::sim::programs {

inline constexpr std::size_t max_step_bytes = 4096;

/// The systems that the steps of generated programs call. They fail until the faults end, and log every try.
class Shop {
public:
    explicit Shop(World& world) : world_(world), dice_(world.plan.seed, "shop") {}

    /// Generates the key's program at its first use.
    RequestLog& request(const std::string& trace_id);
    std::map<std::string, RequestLog>& requests() noexcept { return requests_; }

    Handler step_handler(const Execution& parent, const std::string& logical, const Invocation& invocation);
    /// Tells what became of a step, and refuses its attempts up to this one from now on.
    Resolution outcome_of(const Record& step);

private:
    struct Try {
        std::string request, logical;
        std::uint64_t request_attempt = 0;
        Invocation invocation;
        std::string trace_id = {}, key = {};
        std::uint64_t attempt = 0;
    };
    struct Account {
        std::map<std::uint64_t, StepResult> results;  ///< values and refusals, by attempt
        std::uint64_t closed_up_to = 0;
    };

    Response run(Try call, void* transaction, const Execution& execution);
    bool has_large_value(const Invocation& invocation);
    Response run_again(const std::string& label, const std::string& key);
    StepResult run_locally(const Try& call, void* transaction);
    StepResult run_remotely(const Try& call);
    StepResult serve(const Try& call);
    StepResult draw_result(const Try& call);
    StepResult log(const Try& call, StepResult result);
    bool fails(std::int64_t percent);

    World& world_;
    Dice dice_;
    int last_value_ = 0;
    std::map<std::string, RequestLog> requests_;
    std::map<std::string, Account> accounts_;           ///< by the step's trace id
    std::map<std::string, StepResult> results_by_key_;  ///< with which repeated steps are deduplicated
};

}  // namespace nebis::sim::programs
