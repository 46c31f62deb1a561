// SPDX-License-Identifier: Apache-2.0
#include "redis_store_floor.hpp"

#include "harness.hpp"
#include "redis/script_calls.hpp"
#include "redis/scripts.hpp"
#include "workload.hpp"

#include <hiredis/hiredis.h>

namespace nebis::bench {
namespace {

constexpr Owner owner{{'f', 'l', 'o', 'o', 'r'}};

}  // namespace

void RedisStoreFloor::Free::operator()(redisContext* context) const noexcept { redisFree(context); }
void RedisStoreFloor::Free::operator()(redisReply* reply) const noexcept { freeReplyObject(reply); }

RedisStoreFloor::RedisStoreFloor(std::uint16_t port) : context_(redisConnect("127.0.0.1", port)) {
    if (!context_ || context_->err) give_up("the floor can't connect to Redis");
    const auto& scripts = redis::records::Scripts::all();
    for (const auto* script : {&scripts.begin, &scripts.finish}) {
        const Reply loaded(static_cast<redisReply*>(
            redisCommand(context_.get(), "SCRIPT LOAD %b", script->text.data(), script->text.size())));
        if (!loaded || loaded->type != REDIS_REPLY_STRING) give_up("the floor can't load a script");
    }
}

void RedisStoreFloor::send(const redis::Call& call) {
    redis::Commands command;
    redis::append(command, call, false);
    redisAppendFormattedCommand(context_.get(), command.bytes().data(), command.bytes().size());
}

RedisStoreFloor::Reply RedisStoreFloor::receive() {
    void* raw = nullptr;
    if (redisGetReply(context_.get(), &raw) != REDIS_OK) give_up("floor: " + std::string(context_->errstr));
    return Reply(static_cast<redisReply*>(raw));
}

long long RedisStoreFloor::usual(const Reply& reply, std::size_t place) {
    if (reply->type != REDIS_REPLY_ARRAY)
        give_up("floor: Redis answered something else" + (reply->str ? ": " + std::string(reply->str) : ""));
    const std::size_t rows = reply->elements - 1;
    for (std::size_t row = 0; row < rows; ++row)
        if (reply->element[row]->type != REDIS_REPLY_INTEGER) give_up("floor: a row wasn't written");
    return reply->element[rows]->element[place]->integer;
}

void RedisStoreFloor::run(std::span<const std::string> keys) {
    namespace records = redis::records;
    trace_ids_.clear();
    redis::Call begins = records::begin_call(names_, 0), finishes = records::finish_call(names_, 0);
    for (const auto& key : keys) {
        BeginRequest request;
        request.trace_id = trace_ids_.emplace_back("shop-7|createOrder|" + key);
        request.operation = "createOrder";
        request.owner = owner;
        request.request_hash.scheme = 1;
        request.lease_millis = 10'000;
        request.retention_millis = 86'400'000;
        request.instance = "bench-host-1-4242";
        records::add_row(begins, names_, request, records::member_of(request.trace_id));
    }
    send(begins);
    const auto version = static_cast<std::uint64_t>(usual(receive(), 2));
    for (std::size_t i = 0; i < keys.size(); ++i) {
        FinishRequest request;
        request.trace_id = trace_ids_[i];
        request.version = version;
        request.owner = owner;
        request.response = &order_answer();
        request.retention_millis = 86'400'000;
        records::add_row(finishes, names_, request, records::member_of(request.trace_id));
    }
    send(finishes);
    usual(receive(), 0);
}

}  // namespace nebis::bench
