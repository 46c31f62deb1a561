// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/admit.hpp"

#include "identify/request_forms.hpp"
#include "runtime/call/parts/request_snapshot.hpp"
#include "runtime/call/parts/step_part.hpp"
#include "runtime/call/request_log.hpp"
#include "runtime/call/request_report.hpp"
#include "runtime/call/senders.hpp"
#include "runtime/context/handler_checks.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

constexpr const char* hint_for_runner = "pass the handler's runner to http::Route, or the handler to Engine::operation";

/// A handler that was not checked at registration is checked here, and the error becomes the answer.
std::optional<Error> check_handler_of_call(const EngineContext& engine, const OperationState& operation,
                                           const Handler& handler) {
    if (auto error = check_runner(engine.settings, operation.settings, operation.shards.all(), handler.runner().get()))
        return error;
    if (!handler.blocking() && !handler.later() && !handler.in_transaction())
        return Error(ErrorKind::misconfigured, "operation '" + *operation.name + "' was called with an empty handler");
    return std::nullopt;
}

LocalCache::Found find_cached(EngineContext& engine, const OperationState& operation, const base::HashedKey& key,
                              LocalCache::Clock::time_point now) {
    if (operation.settings.local_cache.count() == 0 || operation.settings.enforcement != Enforcement::enforce)
        return {};
    auto found = engine.cache.find(key, now);
    if (!found.result) engine.telemetry->metrics.instance().local_cache[telemetry::CacheResult::miss].add();
    return found;
}

/// Returns the request hash. Reuses the cached hash if a request with the same bytes was hashed before.
Result<RequestHash> hash_request(EngineContext& engine, identify::Identification& identification,
                                 const LocalCache::Found& cached, const base::HashedKey& key) {
    if (!cached.result || identification.hashed()) return identification.hash();
    const auto& known = cached.result->request_hash;
    const base::Digest verbatim = identification.verbatim();
    if (cached.verbatim == verbatim && known.scheme == identification.scheme()) return known;
    auto hash = identification.hash();
    if (hash && *hash == known) engine.cache.set_verbatim(key, cached.result, verbatim);
    return hash;
}

std::optional<Answer> answer_from_cache(EngineContext& engine, OperationState& operation, const Request& request,
                                        const identify::Identity& identity, const CachedResult& hit) {
    auto& counters = engine.telemetry->metrics.instance().local_cache;
    if (hit.request_hash != identity.hash) {
        counters[telemetry::CacheResult::other_request].add();
        return std::nullopt;  // only the store reports a mismatch
    }
    counters[telemetry::CacheResult::hit].add();
    Answer answer;
    if (operation.settings.on_finished == OnFinished::refuse) {
        answer.outcome = Outcome::duplicate;
        answer.message = engine.telemetry->messages.text(telemetry::Message::duplicate);
    } else {
        answer.outcome = Outcome::replayed;
        answer.response = hit.response;
        answer.rejected = hit.status == RecordStatus::rejected;
    }
    answer.joined = true;
    answer.fencing_token = hit.version;
    answer.attempt = hit.attempts;
    answer.request_id = identify::request_id_for(request, identity);
    check_sender(engine, operation, request, answer);
    operation.metrics.joined.add();
    operation.metrics.answered(answer);
    if (!answer.error) report_duplicate(engine, operation, request, identity.trace_id, answer);
    return answer;
}

telemetry::Would refusal_for(const Error& error) {
    using telemetry::Would;
    if (error.kind() == ErrorKind::unavailable) return Would::refuse_unavailable;
    if (error.code() == "caller-missing") return Would::refuse_caller;
    return error.code().starts_with("key-") || error.code().starts_with("token-") ? Would::refuse_key
                                                                                  : Would::refuse_request;
}

}  // namespace

Admission admit(EngineContext& engine, OperationState& operation, const Request& request, const Handler& handler) {
    Admission admission;
    admission.at = std::chrono::steady_clock::now();
    const auto refuse = [&](Error error, Outcome outcome = Outcome::refused) {
        Answer answer;
        answer.outcome = outcome;
        answer.message = engine.telemetry->messages.text(error.code(), error.message());
        answer.request_id = request.request_id;
        answer.error = std::move(error);
        operation.metrics.answered(answer);
        admission.answer = std::move(answer);
    };
    if (engine.drain.closed() && !request.step) {
        refuse(Error(ErrorKind::unavailable, "the engine is shutting down").with_code("unavailable"),
               Outcome::unavailable);
        return admission;
    }
    if (auto error = check_handler_of_call(engine, operation, handler)) {
        if (!operation.warned_of_handler.exchange(true))
            engine.telemetry->log->write({.level = telemetry::Level::error,
                                          .message = "requests are refused, because the handler does not fit",
                                          .operation = *operation.name,
                                          .detail = error->text(),
                                          .hint = handler.runner() ? hint_for_runner : ""});
        refuse(*std::move(error));
        return admission;
    }
    if (request.step || !operation.settings.parent.empty()) {
        if (auto error = admit_step(engine, operation, request, admission)) {
            const Outcome outcome = error->kind() == ErrorKind::unavailable ? Outcome::unavailable : Outcome::refused;
            refuse(*std::move(error), outcome);
        }
        return admission;
    }
    if (const Record* const record = abandoned_record(&request)) {
        if (operation.settings.enforcement != Enforcement::enforce)
            refuse(Error(ErrorKind::misconfigured, "an abandoned request never runs without its record"));
        admission.identity = {request.saved->saved.key, record->trace_id, record->request_hash, true,
                              KeyRule::Kind::header};
        admission.trace_hash = base::HashedKey(record->trace_id).hash;
        return admission;
    }
    if (operation.settings.enforcement == Enforcement::off) {
        admission.identity.keyed = false;
        return admission;
    }
    const bool observes = operation.settings.enforcement == Enforcement::observe;
    const auto refuse_input = [&](Error error) {
        if (!observes) return refuse(std::move(error));
        admission.would = refusal_for(error);
        admission.identity.keyed = false;
    };
    if (identify::sent_size(request) > operation.settings.max_request_bytes) {
        refuse_input(Error(ErrorKind::rejected_input, "the request body exceeds this operation's size limit", {},
                           "send a smaller body, or raise `max-request-bytes`")
                         .with_code("request-too-large"));
        return admission;
    }
    identify::Identification identification(operation.identifier, request);
    LocalCache::Found cached;
    auto identity = identification.key();
    if (identity && identity->keyed) {
        const base::HashedKey key(identity->trace_id);
        admission.trace_hash = key.hash;
        cached = find_cached(engine, operation, key, admission.at);
        auto hash = hash_request(engine, identification, cached, key);
        if (hash)
            identity->hash = *hash;
        else
            identity = std::move(hash).error();
    }
    if (!identity) {
        // The gateway answers this refusal by asking again, with the body as bytes.
        if (identify::proxied_form(request) && identity.error().code() == "body-invalid" &&
            operation.identifier.rules().key.kind() == KeyRule::Kind::header)
            refuse(std::move(identity).error());
        else
            refuse_input(std::move(identity).error());
        return admission;
    }
    admission.identity = *std::move(identity);
    if (!admission.identity.keyed) return admission;
    if (operation.noise_watch.due(admission.at, request.body.size()))
        for (const std::string& pointer : identification.look_for_noise(operation.noise_watch, admission.identity))
            log_suspected_noise(engine, operation, pointer);
    if (cached.result)
        admission.answer = answer_from_cache(engine, operation, request, admission.identity, *cached.result);
    if (admission.answer) return admission;
    if (!observes)  // looking them up may write
        admission.previous_keys = previous_keys_of(operation, request, identification, admission.identity);
    if (has_business_fields(operation, request))
        admission.fields = read_business_fields(operation, request, identification.body());
    return admission;
}

}  // namespace nebis::runtime
