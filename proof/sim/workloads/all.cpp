// SPDX-License-Identifier: Apache-2.0
#include "bookings.hpp"
#include "checkouts.hpp"
#include "generated.hpp"
#include "messages.hpp"
#include "orders.hpp"
#include "payments.hpp"

#include <array>

namespace nebis::sim {

std::span<const Workload> workloads() {
    static const std::array all = {payments_ask,    payments_hold,   orders_before,   orders_inside,     payments_retry,
                                   payments_fenced, messages_marked, bookings_hooked, checkouts_in_steps};
    return all;
}

std::vector<Service> services_of(const Plan& plan) {
    const auto named = [](std::int64_t number) {
        return &workloads()[static_cast<std::size_t>(number) % workloads().size()];
    };
    std::vector<Service> all{{"work", plan.programs ? &generated_programs : named(plan.workload)}};
    if (plan.second > 0) all.push_back({"second", named(plan.second - 1)});
    if (plan.third > 0) all.push_back({"third", named(plan.third - 1)});
    return all;
}

std::string logical_of(const Request& request) {
    const auto ids = proof::logical_ids_in(request.body);
    return ids.empty() ? std::string() : std::string(ids.front());
}

void take_time(World& world) {
    const Nanos most = world.plan.handler_time * milli;
    if (most > 0) Schedule::the().sleep(nullptr, Schedule::the().now() + world.dice.between(0, most));
}

}  // namespace nebis::sim
