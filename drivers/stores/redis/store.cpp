// SPDX-License-Identifier: Apache-2.0
#include "admin/admin_session.hpp"
#include "nebis/redis_store.hpp"
#include "redis_client/errors.hpp"
#include "round_trip.hpp"
#include "script_calls.hpp"
#include "session.hpp"

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

namespace nebis::redis {
namespace {

using records::info_field;
using records::Shared;

constexpr long long year_2020_micros = 1'577'836'800'000'000;

Error no_resources(const std::exception& thrown) {
    return {ErrorKind::unavailable, "not enough resources to send a request to Redis", thrown.what()};
}

bool good_table_name(std::string_view table) noexcept {
    return !table.empty() && table.size() <= 55 && std::ranges::all_of(table, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
    });
}

/// The number that `text` starts with, or 0.
long long number_in(std::string_view text) { return std::atoll(std::string(text).c_str()); }

class RedisStore final : public Store, public AdminStore {
public:
    explicit RedisStore(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

    std::string_view name() const noexcept override { return "redis"; }
    StoreTraits traits() const noexcept override {
        StoreTraits traits;
        traits.one_commit_for_begin_and_finish = true;
        // With 64 requests in flight, Redis works on one half while this process handles the other.
        traits.batch_max = 32;
        return traits;
    }

    Result<void> verify(Deadline deadline) override {
        try {
            const bool cluster = shared_->servers->topology() == Topology::cluster;
            std::vector<std::unique_ptr<Connection>> all;
            if (cluster) {
                auto slots = shared_->servers->slots(deadline);
                if (!slots) return std::move(slots).error();
                for (const Address& node : (*slots)->nodes()) {
                    auto connection = shared_->servers->connect(node, deadline);
                    if (!connection) return std::move(connection).error();
                    all.push_back(*std::move(connection));
                }
            } else {
                auto connection = shared_->servers->connect_master(deadline);
                if (!connection) return std::move(connection).error();
                all.push_back(*std::move(connection));
            }
            for (const auto& connection : all)
                if (auto kept = examine(*connection, deadline); !kept) return kept;
            // Each Cluster node has its own ACL users, so probe every bucket to reach every node that holds one.
            if (auto tried = try_rights(cluster ? shared_->names.buckets() : 1, deadline); !tried) return tried;
            return compare_buckets(deadline);
        } catch (const std::exception& thrown) {
            return no_resources(thrown);
        }
    }

    std::vector<std::string> cautions() const override {
        const std::lock_guard lock(mutex_);
        return cautions_;
    }

    /// Redis needs no schema: keys are created when they are written.
    Result<void> create_schema(Deadline) override { return {}; }

    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override {
        try {
            auto line = make_line(shared_->servers, shared_->confirm);
            if (auto ready = line->prepare(deadline); !ready) return std::move(ready).error();
            return records::make_session(std::move(line), shared_);
        } catch (const std::exception& thrown) {
            return no_resources(thrown);
        }
    }

    Result<std::unique_ptr<AdminSession>> open_admin(Deadline deadline) override {
        try {
            auto line = make_line(shared_->servers);
            if (auto ready = line->prepare(deadline); !ready) return std::move(ready).error();
            return records::make_admin_session(std::move(line), shared_);
        } catch (const std::exception& thrown) {
            return no_resources(thrown);
        }
    }

private:
    Result<void> try_rights(std::size_t buckets, Deadline deadline) {
        std::vector<Call> calls;
        calls.reserve(buckets);
        for (std::size_t bucket = 0; bucket < buckets; ++bucket)
            calls.push_back(records::probe_call(shared_->names, bucket));
        records::Asking asking(make_line(shared_->servers));
        for (auto& reply : asking.run(calls, deadline)) {
            if (!reply) return of_a_read(std::move(reply).error());
            if (reply->kind != Reply::Kind::array || reply->elements.size() != 2) continue;
            reply->elements[1].kind = Reply::Kind::error;
            const Error why = error_of(reply->elements[1], "trying " + reply->elements[0].text);
            // A read-only server or a failing disk keeps its own error, which start-up retries for a while.
            return why.kind() == ErrorKind::maybe_applied ? lacks_right(why.detail()) : why;
        }
        return {};
    }

    /// The number of buckets determines the row names. With a different one, records would be missed and run again.
    Result<void> compare_buckets(Deadline deadline) {
        auto kept =
            records::Asking(make_line(shared_->servers)).run_one(records::layout_call(shared_->names), deadline);
        // A full Redis refuses this call only if no number is stored yet.
        if (!kept) return kept.error().code() == "redis-oom" ? Result<void>() : of_a_read(std::move(kept).error());
        const std::string ours = std::to_string(shared_->names.buckets());
        if (kept->text == ours) return {};
        const std::string theirs = std::to_string(std::atoi(kept->text.substr(0, 3).c_str()));
        return Error(ErrorKind::misconfigured, "this table was created with a different number of buckets",
                     "it was created with " + theirs + ", this instance has " + ours,
                     "set `buckets: " + theirs + "`, or use another `table-name`")
            .with_code("redis-buckets");
    }

    static Error lacks_right(std::string detail) {
        return Error(ErrorKind::misconfigured, "the Redis user lacks a required permission", std::move(detail),
                     "grant the ACL rules in docs/stores.md#redis-privileges")
            .with_code("redis-rights");
    }

    Result<void> examine(Connection& connection, Deadline deadline) {
        Commands ask;
        ask.add({"INFO"});
        ask.add({"CONFIG", "GET", "appendfsync"});
        ask.add({"EVAL", "return 1", "0"});  // the probe uses EVAL only if the server has not cached it
        if (shared_->confirm.replicas > 0) ask.add({"WAIT", "0", "1"});
        auto sent = connection.send(ask, deadline);
        if (!sent) return of_a_read(std::move(sent).error());
        auto info = connection.receive(deadline);
        if (!info) return of_a_read(std::move(info).error());
        auto fsync = connection.receive(deadline);
        if (!fsync) return of_a_read(std::move(fsync).error());
        auto evaluated = connection.receive(deadline);
        if (!evaluated) return of_a_read(std::move(evaluated).error());
        if (evaluated->error_word() == "NOPERM") return lacks_right("trying EVAL: " + evaluated->text.substr(0, 100));
        if (shared_->confirm.replicas > 0) {
            auto waited = connection.receive(deadline);
            if (!waited) return of_a_read(std::move(waited).error());
            if (waited->is_error()) return lacks_right("trying WAIT: " + waited->text.substr(0, 100));
        }
        if (info->is_error()) return error_of(*info, "querying the persistence settings");
        if (info_field(info->text, "role") == "slave")
            return Error(ErrorKind::unavailable, "this Redis is a replica", connection.address().text(),
                         "`address` must name the master; with Sentinels, set `topology: sentinel`")
                .with_code("redis-readonly");
        if (const auto version = info_field(info->text, "redis_version"); !version.empty() && number_in(version) < 6)
            return Error(ErrorKind::misconfigured, "the Redis store needs Redis 6.0 or newer",
                         "the server has version " + std::string(version.substr(0, 20)), "upgrade Redis")
                .with_code("redis-version");
        // Leases and retentions follow this clock. Old Redis versions do not report it.
        const auto clock = info_field(info->text, "server_time_usec");
        if (!clock.empty() && number_in(clock) < year_2020_micros)
            return Error(ErrorKind::misconfigured, "the Redis server's clock is set to a date before 2020",
                         connection.address().text(), "correct the clock and enable NTP")
                .with_code("redis-clock");
        if (info_field(info->text, "arch_bits") == "32")
            return Error(ErrorKind::misconfigured, "this Redis is a 32-bit build", connection.address().text(),
                         "use a 64-bit build; the scripts need it for timestamps in microseconds")
                .with_code("redis-version");
        if (auto objection = shared_->retention.objection_to(info->text)) return *std::move(objection);
        if (info_field(info->text, "maxmemory_policy") != "noeviction")
            caution(
                "Redis has no memory limit, but would evict records if one were set; set `maxmemory-policy "
                "noeviction`");
        if (const auto limit = number_in(info_field(info->text, "maxmemory"));
            limit > 0 && number_in(info_field(info->text, "used_memory")) >= limit)
            caution("Redis is out of memory and rejects new keys; raise `maxmemory`");
        const bool appends = info_field(info->text, "aof_enabled") != "0";
        if (appends && fsync->elements.size() != 2) {
            caution("`appendfsync` could not be read (CONFIG GET); a crash may lose records unless it is `always`");
        } else if (appends && fsync->elements[1].text != "always") {
            caution(
                "Redis replies before it syncs its append-only file: a crash may lose the latest records; set "
                "`appendfsync always`");
        }
        if (shared_->confirm.replicas > 0 &&
            number_in(info_field(info->text, "connected_slaves")) < shared_->confirm.replicas)
            caution("Redis has fewer replicas than `wait-replicas`: no record can be confirmed until it has enough");
        if (shared_->confirm.replicas == 0 && info_field(info->text, "connected_slaves") != "0")
            caution(
                "writes are acknowledged before a replica has them: a failover may lose the latest records; set "
                "`wait-replicas`");
        return {};
    }

    void caution(std::string words) {
        const std::lock_guard lock(mutex_);
        if (std::ranges::find(cautions_, words) == cautions_.end()) cautions_.push_back(std::move(words));
    }

    const std::shared_ptr<Shared> shared_;
    mutable std::mutex mutex_;
    std::vector<std::string> cautions_;
};

}  // namespace

Result<std::shared_ptr<Store>> store(StoreOptions options) {
    if (!good_table_name(options.table))
        return Error(ErrorKind::misconfigured, "the table name is not valid", {},
                     "`table-name` accepts 1 to 55 characters from a-z, 0-9 and _")
            .with_code("redis-setting");
    if (options.wait_replicas < 0 || options.wait_timeout <= std::chrono::milliseconds::zero())
        return Error(ErrorKind::misconfigured, "the settings for waiting on replicas are out of range", {},
                     "set `wait-replicas` to 0 or more and `wait-timeout-millis` to 1 or more")
            .with_code("redis-setting");
    if (options.buckets > records::most_buckets)
        return Error(ErrorKind::misconfigured, "too many buckets", {}, "`buckets` accepts 1 to 256")
            .with_code("redis-setting");
    if (const auto& addresses = options.servers.addresses;
        options.servers.topology == Topology::single && std::set(addresses.begin(), addresses.end()).size() > 1)
        return Error(ErrorKind::misconfigured, "the Redis store accepts only one `address` with `topology: single`",
                     "another server lacks the records of the first, so requests would run twice",
                     "name only the master, or set `topology: sentinel` or `topology: cluster`")
            .with_code("redis-setting");
    if (options.buckets == 0)
        options.buckets = options.servers.topology == Topology::cluster ? records::most_buckets : 1;
    auto servers = ServerTopology::make(options.servers);
    if (!servers) return std::move(servers).error();
    records::Names names(options.servers.key_prefix, options.table, options.buckets);
    Confirm confirm{options.wait_replicas, options.wait_timeout, names.marker_prefix()};
    std::shared_ptr<Shared> shared(new Shared{*std::move(servers),
                                              std::move(names),
                                              std::move(confirm),
                                              {},
                                              records::RetentionGuard(options.require_durable_commits)});
    return std::shared_ptr<Store>(std::make_shared<RedisStore>(std::move(shared)));
}

}  // namespace nebis::redis
