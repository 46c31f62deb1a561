// SPDX-License-Identifier: Apache-2.0
#include "retention.hpp"

#include "redis_client/errors.hpp"
#include "script_calls.hpp"

#include <string>
#include <utility>
#include <vector>

namespace nebis::redis::records {

std::string_view info_field(std::string_view info, std::string_view name) {
    const std::string wanted = "\n" + std::string(name) + ":";
    const auto at = info.find(wanted);
    if (at == std::string_view::npos) return {};
    info.remove_prefix(at + wanted.size());
    return info.substr(0, info.find_first_of("\r\n"));
}

std::optional<Error> RetentionGuard::objection_to(std::string_view info) const {
    const auto policy = info_field(info, "maxmemory_policy");
    if (info_field(info, "maxmemory") != "0" && policy != "noeviction")
        return Error(ErrorKind::misconfigured, "this Redis evicts records when its memory is full",
                     "maxmemory-policy is " + std::string(policy.substr(0, 40)),
                     "set `maxmemory-policy noeviction`, or use a separate Redis for records")
            .with_code("redis-evicts");
    if (requires_persistence_ && info_field(info, "aof_enabled") == "0")
        return Error(ErrorKind::misconfigured, "this Redis loses records in a crash, so their requests would run again",
                     "it has no append-only file",
                     "run `CONFIG SET appendonly yes`, and put that into redis.conf; or set `require-durable-commits: "
                     "false` for the data source if requests may run twice after a crash")
            .with_code("redis-not-durable");
    return std::nullopt;
}

std::optional<Error> RetentionGuard::review(Asking& asking, const Names& names, Deadline deadline) noexcept {
    std::optional<Error> fault;
    const auto failed = guarded([&] {
        std::vector<Call> calls;
        calls.reserve(names.buckets());
        for (std::size_t bucket = 0; bucket < names.buckets(); ++bucket) calls.push_back(settings_call(names, bucket));
        for (auto& reply : asking.run(calls, deadline)) {
            if (!reply) {
                fault = of_a_read(std::move(reply).error());
            } else if (auto objection = objection_to(reply->text)) {
                objects_ = true;
                fault = std::move(objection);
                return;
            }
        }
        if (!fault) objects_ = false;
    });
    return failed ? of_a_read(*failed) : fault;
}

}  // namespace nebis::redis::records
