// SPDX-License-Identifier: Apache-2.0
#include "interceptor.hpp"

#include "base/digest.hpp"
#include "harness.hpp"
#include "workload.hpp"

#include <hiredis/hiredis.h>

#include <utility>

namespace nebis::bench {

void Interceptor::Free::operator()(redisContext* context) const noexcept { redisFree(context); }

Interceptor::Interceptor(std::uint16_t redis_port, std::unique_ptr<HandWrittenTable> table)
    : redis_(redisConnect("127.0.0.1", redis_port)), table_(std::move(table)) {
    if (!redis_ || redis_->err) give_up("the interceptor can't connect to Redis");
}

void Interceptor::redis(bool give_back, const std::string& key) {
    static constexpr const char* release =
        "if redis.call('GET', KEYS[1]) == 'mine' then return redis.call('DEL', KEYS[1]) end return 0";
    auto* reply = static_cast<redisReply*>(
        give_back ? redisCommand(redis_.get(), "EVAL %s 1 idempotent:%s", release, key.c_str())
                  : redisCommand(redis_.get(), "SET idempotent:%s mine NX PX 10000", key.c_str()));
    if (!reply || reply->type == REDIS_REPLY_ERROR || reply->type == REDIS_REPLY_NIL)
        give_up("interceptor: Redis gave no lock");
    freeReplyObject(reply);
}

void Interceptor::run(const std::string& key) {
    const Request request = order_request(key);
    const std::string hash = base::to_hex(base::sha256(request.body));
    redis(false, key);
    table_->begin(key, hash);
    const Response response = order_answer();
    table_->finish(key, response.body);
    redis(true, key);
}

}  // namespace nebis::bench
