// SPDX-License-Identifier: Apache-2.0
#include "on_servers.hpp"
#include "redis_client/router.hpp"

#include <stdexcept>
#include <utility>

namespace nebis::strawman {
namespace {

// §3.2: SETNX with a time limit, and a delete that looks whose it is.
const redis::Script lock_script(
    "if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 1 end "
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return 1 end return 0");
const redis::Script unlock_script(
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0");
const redis::Script exists_script("return redis.call('EXISTS', KEYS[1])");
const redis::Script remove_script("return redis.call('DEL', KEYS[1])");

class RedisLock final : public IdempotentLock {
public:
    explicit RedisLock(const redis::Options& options)
        : line_(redis::make_line(redis::ServerTopology::make(options).value())) {}

    bool try_lock(const std::string& trace_id, const std::string& request_id, Millis expire) override {
        return ask(lock_script, trace_id, {request_id, std::to_string(expire)});
    }
    void unlock(const std::string& trace_id, const std::string& request_id) override {
        ask(unlock_script, trace_id, {request_id});
    }
    bool exists(const std::string& trace_id) override { return ask(exists_script, trace_id); }
    void remove(const std::string& trace_id) override { ask(remove_script, trace_id); }

private:
    bool ask(const redis::Script& script, const std::string& trace_id, std::vector<std::string> arguments = {}) {
        const redis::Call call{&script, {"idempotent:" + trace_id}, std::move(arguments)};
        Result<redis::Reply> reply{redis::Reply()};
        const std::lock_guard guard(mutex_);
        line_->run({&call, 1}, {&reply, 1}, std::chrono::steady_clock::now() + std::chrono::seconds(5));
        if (!reply) throw std::runtime_error(reply.error().text());
        return reply->integer == 1;
    }

    std::mutex mutex_;
    std::unique_ptr<redis::Router> line_;
};

}  // namespace

std::unique_ptr<IdempotentLock> redis_lock(const redis::Options& options) {
    return std::make_unique<RedisLock>(options);
}

}  // namespace nebis::strawman
