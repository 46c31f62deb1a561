// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis/names.hpp"
#include "redis_client/script.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

struct redisContext;
struct redisReply;

namespace nebis::bench {

/// What a request costs when its record lies in Redis, without Nebis: the scripts of `drivers/stores/redis` with the
/// product's names and arguments, sent by hiredis over one connection.
class RedisStoreFloor {
public:
    explicit RedisStoreFloor(std::uint16_t port);

    /// A batch of begins and one of finishes. Every key must be new.
    void run(std::span<const std::string> keys);

private:
    struct Free {
        void operator()(redisContext* context) const noexcept;
        void operator()(redisReply* reply) const noexcept;
    };
    using Reply = std::unique_ptr<redisReply, Free>;
    void send(const redis::Call& call);
    Reply receive();
    /// The number at that place of the usual answer, which each row must have had.
    static long long usual(const Reply& reply, std::size_t place);

    std::unique_ptr<redisContext, Free> context_;
    redis::records::Names names_{"", "floor_record", 1};
    std::vector<std::string> trace_ids_;
};

}  // namespace nebis::bench
