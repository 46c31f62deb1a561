// SPDX-License-Identifier: Apache-2.0
#include "entry.hpp"
#include "nebis/redis.hpp"
#include "payload/cache_only.hpp"
#include "redis_client/errors.hpp"
#include "scripts.hpp"
#include "session.hpp"
#include "v1_compat.hpp"

#include <exception>
#include <mutex>
#include <utility>
#include <vector>

namespace nebis::redis {
namespace {

/// The error for running out of memory, or of threads for a name lookup.
Error no_resources(ErrorKind kind, const std::exception& thrown) {
    return {kind, "not enough resources to send a request to Redis", thrown.what()};
}

/// Listens for the lock releases of all instances.
class Watch final : public GateWatch {
public:
    explicit Watch(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

    Result<bool> wait(Deadline deadline) override {
        auto told = connection_->listen(deadline);
        if (!told) return std::move(told).error();
        if (!*told) return false;
        if ((*told)->is_error()) return error_of(**told, "listening");
        // Consume the messages that have already arrived, because one check of the store covers them all.
        const auto now = std::chrono::steady_clock::now();
        for (int more = 0; more < 10'000; ++more) {
            auto next = connection_->listen(now);
            if (!next) return std::move(next).error();
            if (!*next) break;
        }
        return true;
    }

private:
    const std::unique_ptr<Connection> connection_;
};

class RedisGate final : public Gate, public payload::CacheOnlyGate {
public:
    RedisGate(std::shared_ptr<ServerTopology> servers, Usage usage)
        : servers_(std::move(servers)), usage_(std::move(usage)) {}

    std::string_view name() const noexcept override { return "redis"; }
    GateTraits traits() const noexcept override {
        GateTraits traits;
        // Redis reads 16 KiB at a time and replies together to all clients that it has read. With two larger batches,
        // Redis and this process end up waiting for each other in turn.
        traits.max_sessions = 3;
        traits.batch_max = 48;
        traits.keeps_others_out = usage_.v1_compat;
        return traits;
    }
    payload::GateUse use_without_lock() const noexcept override {
        if (usage_.skip_atomic) return payload::GateUse::nothing;
        return usage_.cache_only ? payload::GateUse::cache : payload::GateUse::lock_and_cache;
    }

    Result<std::unique_ptr<GateSession>> open(Deadline deadline) override {
        try {
            auto line = make_line(servers_);
            if (auto ready = line->prepare(deadline); !ready) return std::move(ready).error();
            auto session = make_session(std::move(line), usage_);
            if (!usage_.v1_compat) return session;
            return with_v1_locks(std::move(session), make_line(servers_));
        } catch (const std::exception& thrown) {
            return no_resources(ErrorKind::unavailable, thrown);
        }
    }

    Result<std::unique_ptr<GateWatch>> watch(Deadline deadline) override {
        if (!usage_.wake) return std::unique_ptr<GateWatch>();
        try {
            auto connection = servers_->connect_master(deadline);
            if (!connection) return std::move(connection).error();
            Commands subscribe;
            subscribe.add({"SUBSCRIBE", channel_of(usage_.prefix)});
            auto reply = (*connection)->ask(subscribe, deadline);
            // twemproxy has no SUBSCRIBE. Without a watch, waiting duplicates poll.
            if (!reply && servers_->may_be_proxy() && reply.error().code() == "redis-closed")
                return std::unique_ptr<GateWatch>();
            if (!reply) return std::move(reply).error();
            if (reply->is_error()) return error_of(*reply, "subscribing");
            return std::unique_ptr<GateWatch>(std::make_unique<Watch>(*std::move(connection)));
        } catch (const std::exception& thrown) {
            return no_resources(ErrorKind::unavailable, thrown);
        }
    }

private:
    const std::shared_ptr<ServerTopology> servers_;
    const Usage usage_;
};

/// A pool of idle routers for the result cache, whose interface has no sessions.
class Lines {
public:
    explicit Lines(std::shared_ptr<ServerTopology> servers) : servers_(std::move(servers)) {}

    std::unique_ptr<Router> take() {
        const std::lock_guard lock(mutex_);
        if (idle_.empty()) return make_line(servers_);
        auto line = std::move(idle_.back());
        idle_.pop_back();
        return line;
    }
    /// A router that lost its connection may be returned too, because it reconnects by itself.
    void give_back(std::unique_ptr<Router> line) {
        const std::lock_guard lock(mutex_);
        if (idle_.size() < most_idle) idle_.push_back(std::move(line));
    }

    Result<Reply> run(const Script& script, Names names, std::vector<std::string> arguments, Deadline deadline) {
        try {
            const Call call{&script, {std::move(names.lock), std::move(names.result)}, std::move(arguments)};
            Result<Reply> out = Error(ErrorKind::internal, "not set");
            auto line = take();
            line->run({&call, 1}, {&out, 1}, deadline);
            give_back(std::move(line));
            return out;
        } catch (const std::exception& thrown) {
            return no_resources(ErrorKind::maybe_applied, thrown);
        }
    }

private:
    static constexpr std::size_t most_idle = 8;
    const std::shared_ptr<ServerTopology> servers_;
    std::mutex mutex_;
    std::vector<std::unique_ptr<Router>> idle_;
};

class RedisLock final : public Lock {
public:
    RedisLock(std::shared_ptr<ServerTopology> servers, std::string prefix)
        : gate_(std::move(servers), Usage{std::move(prefix), false, true}) {}

    std::string_view name() const noexcept override { return "redis"; }
    Result<std::int64_t> acquire(std::string_view name, const Owner& owner, std::int64_t lease_millis,
                                 Deadline deadline) override {
        const EnterRequest request{name, owner, {}, lease_millis, {}};
        auto out = with_session<EnterOutcome>(deadline, [&](GateSession& session, auto out) {
            session.enter({&request, 1}, out, deadline);
        });
        if (!out) return std::move(out).error();
        return out->remaining_millis;
    }
    Result<bool> renew(std::string_view name, const Owner& owner, std::int64_t lease_millis,
                       Deadline deadline) override {
        const LockRenewRequest request{name, owner, lease_millis, {}};
        return with_session<bool>(deadline, [&](GateSession& session, auto out) {
            session.renew({&request, 1}, out, deadline);
        });
    }
    Result<bool> release(std::string_view name, const Owner& owner, Deadline deadline) override {
        const LeaveRequest request{name, owner, nullptr, 0, {}};
        return with_session<bool>(deadline, [&](GateSession& session, auto out) {
            session.leave({&request, 1}, out, deadline);
        });
    }

private:
    template <class T, class Step>
    Result<T> with_session(Deadline deadline, Step step) {
        std::unique_ptr<GateSession> session;
        {
            const std::lock_guard lock(mutex_);
            if (!idle_.empty()) {
                session = std::move(idle_.back());
                idle_.pop_back();
            }
        }
        if (!session) {
            auto opened = gate_.open(deadline);
            if (!opened) return std::move(opened).error();
            session = *std::move(opened);
        }
        Result<T> out = Error(ErrorKind::internal, "not set");
        step(*session, std::span<Result<T>>(&out, 1));
        const std::lock_guard lock(mutex_);
        if (idle_.size() < most_idle) idle_.push_back(std::move(session));
        return out;
    }

    static constexpr std::size_t most_idle = 8;
    RedisGate gate_;
    std::mutex mutex_;
    std::vector<std::unique_ptr<GateSession>> idle_;
};

class RedisResults final : public ResultCache {
public:
    RedisResults(std::shared_ptr<ServerTopology> servers, std::string prefix)
        : lines_(std::move(servers)), prefix_(std::move(prefix)) {}

    Result<std::optional<CachedResult>> get(std::string_view trace_id, Deadline deadline) override {
        auto reply = lines_.run(Scripts::all().fetch, names_of(prefix_, trace_id), {}, deadline);
        if (!reply) return std::move(reply).error();
        if (reply->kind != Reply::Kind::text) return std::optional<CachedResult>();
        return decode(reply->text, trace_id);
    }
    Result<void> put(const CachedResult& result, std::int64_t ttl_millis, Deadline deadline) override {
        if (ttl_millis <= 0 || !is_terminal(result.status)) return {};
        return done(lines_.run(Scripts::all().put, names_of(prefix_, result.trace_id),
                               {std::to_string(ttl_millis), encode(result)}, deadline));
    }
    Result<void> evict(std::string_view trace_id, Deadline deadline) override {
        return done(lines_.run(Scripts::all().put, names_of(prefix_, trace_id), {}, deadline));
    }

private:
    static Result<void> done(Result<Reply> reply) {
        return reply ? Result<void>() : Result<void>(std::move(reply).error());
    }

    Lines lines_;
    const std::string prefix_;
};

}  // namespace

Result<std::shared_ptr<Gate>> gate(Options options) {
    auto servers = ServerTopology::make(options);
    if (!servers) return std::move(servers).error();
    Usage usage{std::move(options.key_prefix), options.results, options.wake, options.v1_compat};
    const bool may_omit_lock = options.results && !options.v1_compat;
    usage.cache_only = options.cache_only && may_omit_lock;
    usage.skip_atomic = options.skip_atomic && may_omit_lock;
    usage.cluster = options.topology == Topology::cluster;
    return std::shared_ptr<Gate>(std::make_shared<RedisGate>(*std::move(servers), std::move(usage)));
}

Result<std::shared_ptr<Lock>> lock(Options options) {
    if (options.v1_compat)
        return Error(ErrorKind::misconfigured, "a lock without a result cache does not support version 1 key names",
                     "`v1_compat`", "use redis::gate, which combines the lock and the result cache")
            .with_code("redis-setting");
    auto servers = ServerTopology::make(options);
    if (!servers) return std::move(servers).error();
    return std::shared_ptr<Lock>(std::make_shared<RedisLock>(*std::move(servers), std::move(options.key_prefix)));
}

Result<std::shared_ptr<ResultCache>> result_cache(Options options) {
    auto servers = ServerTopology::make(options);
    if (!servers) return std::move(servers).error();
    return std::shared_ptr<ResultCache>(
        std::make_shared<RedisResults>(*std::move(servers), std::move(options.key_prefix)));
}

}  // namespace nebis::redis
