// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/canary.hpp"

#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "nebis/detail/defaults.hpp"
#include "runtime/call/call.hpp"
#include "runtime/reporting/note_store.hpp"

#include <utility>

namespace nebis::runtime {

std::pair<config::Settings, Policy> canary_setup(const config::Settings& global) {
    config::Settings settings = global;
    settings.operations.clear();
    settings.defaults = {};
    settings.defaults.data_source = global.defaults.data_source;
    settings.defaults.table = global.defaults.table;
    settings.defaults.shards = global.defaults.shards;
    settings.defaults.lock_name = global.defaults.lock_name;
    settings.defaults.fail_open = global.defaults.fail_open;
    settings.defaults.local_cache = {};  // the replay must come from the lock service or the store
    return {std::move(settings),
            {.operation = std::string(canary_operation),
             .key = header(nebis::detail::default_key_header),
             .scope = Scope::shared,
             .retention = std::chrono::minutes(10),
             .on_duplicate = OnDuplicate::wait}};
}

void run_canary(const std::shared_ptr<EngineContext>& engine, const std::shared_ptr<OperationState>& operation) {
    const std::string key = base::to_hex(base::new_owner_id().bytes);
    const Request request{.headers = {{nebis::detail::default_key_header, key}}};
    const Handler handler([](const Request&, Execution&) {
        return Response{200, {}, base::to_hex(base::new_owner_id().bytes), false};
    });
    const Answer first = Call::run(engine, operation, request, handler);
    const Answer second = Call::run(engine, operation, request, handler);
    if (engine->drain.closed()) return;
    const bool replayed = first.outcome == Outcome::fresh && first.recorded && second.outcome == Outcome::replayed &&
                          second.response == first.response;
    telemetry::InstanceMetrics& metrics = engine->telemetry->metrics.instance();
    metrics.canary_success.set(replayed ? 1 : 0);
    metrics.canary_time.set(wall_clock());
    if (!replayed)
        engine->telemetry->log->write({.level = telemetry::Level::error,
                                       .message = "the canary's second request did not get the first one's response",
                                       .operation = canary_operation,
                                       .outcome = to_string(second.outcome),
                                       .detail = first.error ? first.error->text() : std::string()});

    const auto identity = operation->identifier.identify(request);
    if (!identity || first.fencing_token == 0) return;
    (void)operation->shards.of(identity->trace_id)
        .store->with_session(admin_deadline(), [trace_id = identity->trace_id, version = first.fencing_token](
                                                   StoreSession& session, Deadline deadline) {
            const auto purged = session.purge(trace_id, version, deadline);
            return purged || !is_outage(purged.error());
        });
}

}  // namespace nebis::runtime
