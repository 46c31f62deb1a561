// SPDX-License-Identifier: Apache-2.0
// The C function that tries the lock service.
#include "base/ascii.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/lock_probe.hpp"

#ifdef NEBIS_WITH_REDIS
#include "host/redis_host.hpp"
#include "nebis/redis.hpp"
#endif

namespace nebis::c {
namespace {

Deadline probe_deadline() { return std::chrono::steady_clock::now() + runtime::lock_probe_time; }

/// Tells a wrong address from a Redis that is there but not ready, such as a Sentinel during a failover.
Result<void> check_redis_addresses([[maybe_unused]] const config::DataSource& service,
                                   [[maybe_unused]] const Hosts& hosts) {
#ifdef NEBIS_WITH_REDIS
    const auto configured = service.values.find("address");
    if (service.driver != "redis" || configured == service.values.end()) return {};
    auto transport = redis_transport(hosts, "lock", {});
    if (!transport) transport = redis::socket_transport({}).value();
    const bool sentinel = redis::options_of({"lock", {}, service.values}).value().topology == redis::Topology::sentinel;
    std::string cause;
    for (std::string_view rest = configured->second; !rest.empty();) {
        const auto address = redis::parse_address(base::trim(base::next_piece(rest, ',')));
        if (!address || address->is_path()) continue;
        const auto stream = transport->open(*address, sentinel, probe_deadline());
        if (stream || stream.error().kind() != ErrorKind::unavailable) return {};
        cause = stream.error().detail();
    }
    if (!cause.empty())
        return Error(ErrorKind::unavailable, "the Redis for locks cannot be reached at " + configured->second, cause)
            .with_code("redis-no-connection");
#endif
    return {};
}

}  // namespace
}  // namespace nebis::c

nebis_status nebis_check_lock(nebis_engine* engine) {
    namespace api = nebis::c;
    if (!engine) return api::misuse("nebis_check_lock: the engine is null");
    return api::guarded([&] {
        nebis::runtime::Core& core = *engine->open->engine.core();
        if (core.inherited()) return api::fail(nebis::base::forked_error());
        const auto client = core.registry().open_gate({}).value();
        if (!client) return NEBIS_OK;
        auto checked = api::check_redis_addresses(core.context()->settings.lock, engine->open->hosts);
        if (checked) checked = nebis::runtime::probe_lock_service(*client->gate(), api::probe_deadline());
        return checked ? NEBIS_OK : api::fail(checked.error());
    });
}
