// SPDX-License-Identifier: Apache-2.0
#include "nebis/local.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <optional>
#include <random>
#include <string>

/// The gate in this process against the plainest one there could be: thousands of random calls, the same answer each
/// time.
namespace nebis::local {
namespace {

using std::chrono::milliseconds;
using Time = std::chrono::steady_clock::time_point;

Owner owner_number(unsigned number) {
    Owner owner;
    owner.bytes[0] = static_cast<unsigned char>(number + 1);
    return owner;
}

RequestHash hash_number(unsigned number) {
    RequestHash hash;
    hash.digest[0] = static_cast<unsigned char>(number + 1);
    return hash;
}

/// What gate.hpp promises about one key, word for word.
struct PlainKey {
    struct Lock {
        Owner owner;
        Time until;
    };
    struct Answer {
        CachedResult result;
        Time until;
    };
    std::optional<Lock> lock;
    std::optional<Answer> answer;

    bool is_held_by(const Owner& owner, Time now) const { return lock && lock->until > now && lock->owner == owner; }

    EnterOutcome::Kind enter(const EnterRequest& request, Time now) {
        if (answer && answer->until > now && answer->result.request_hash == request.request_hash)
            return EnterOutcome::Kind::finished;
        if (lock && lock->until > now && lock->owner != request.owner) return EnterOutcome::Kind::held;
        lock = {request.owner, now + milliseconds(request.lease_millis)};
        return EnterOutcome::Kind::granted;
    }
    bool leave(const LeaveRequest& request, Time now) {
        if (!is_held_by(request.owner, now)) return false;
        lock.reset();
        if (request.result) answer = {*request.result, now + milliseconds(request.result_ttl_millis)};
        return true;
    }
    bool renew(const LockRenewRequest& request, Time now) {
        if (!is_held_by(request.owner, now)) return false;
        lock->until = now + milliseconds(request.lease_millis);
        return true;
    }
    void evict(const Owner* take, std::int64_t lease_millis, Time now) {
        answer.reset();
        lock.reset();
        if (take) lock = {*take, now + milliseconds(lease_millis)};
    }
};

TEST(LocalWalk, every_answer_is_that_of_a_plain_list_of_locks_and_results) {
    Time now{std::chrono::hours(1)};
    const auto gate = local::gate({.results = 1'000, .result_life = milliseconds(1'000), .clock = [&] { return now; }});
    const auto session = gate->open(Deadline::max()).value();
    std::map<std::string, PlainKey> plain;
    std::mt19937 random(1);
    const auto draw = [&](unsigned below) { return std::uniform_int_distribution<unsigned>(0, below - 1)(random); };

    for (int step = 0; step < 20'000; ++step) {
        now += milliseconds(draw(20));
        const std::string key = "k" + std::to_string(draw(4));
        const Owner owner = owner_number(draw(3));
        const std::int64_t lease = 1 + draw(60);
        SCOPED_TRACE("step " + std::to_string(step) + ", " + key);
        switch (draw(8)) {
            case 0:
            case 1:
            case 2: {
                const EnterRequest request{key, owner, hash_number(draw(2)), lease};
                Result<EnterOutcome> outcome{EnterOutcome{}};
                session->enter({&request, 1}, {&outcome, 1}, Deadline::max());
                ASSERT_EQ(outcome->kind, plain[key].enter(request, now));
                if (outcome->kind == EnterOutcome::Kind::finished) {
                    ASSERT_EQ(outcome->result->response.body, plain[key].answer->result.response.body);
                }
                break;
            }
            case 3:
            case 4:
            case 5: {
                CachedResult result;
                result.request_hash = hash_number(draw(2));
                result.trace_id = key;
                result.response.body = std::to_string(step);
                const LeaveRequest request{key, owner, draw(2) == 0 ? &result : nullptr, 1 + draw(100)};
                Result<bool> left{false};
                session->leave({&request, 1}, {&left, 1}, Deadline::max());
                ASSERT_EQ(*left, plain[key].leave(request, now));
                break;
            }
            case 6: {
                const LockRenewRequest request{key, owner, lease};
                Result<bool> renewed{false};
                session->renew({&request, 1}, {&renewed, 1}, Deadline::max());
                ASSERT_EQ(*renewed, plain[key].renew(request, now));
                break;
            }
            default: {
                const Owner* const take = draw(2) == 0 ? &owner : nullptr;
                ASSERT_TRUE(session->evict(key, take, lease, Deadline::max()));
                plain[key].evict(take, lease, now);
            }
        }
    }
}

}  // namespace
}  // namespace nebis::local
