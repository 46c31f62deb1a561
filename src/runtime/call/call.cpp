// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/call.hpp"

#include "base/futex.hpp"
#include "base/owner_id.hpp"
#include "base/recycling_allocator.hpp"
#include "runtime/context/handler_checks.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

/// Wrong wiring that was not told at the registration is told at the first call, as an answer like any other.
std::optional<Error> wiring(const EngineContext& services, const OperationState& operation, const Handler& handler) {
    if (auto wrong =
            check_runner(services.settings, operation.settings, operation.shards.all(), handler.runner().get()))
        return wrong;
    if (!handler.blocking() && !handler.later() && !handler.in_transaction())
        return Error(ErrorKind::misconfigured, "operation '" + *operation.name + "' was called with an empty handler");
    return std::nullopt;
}

}  // namespace

Call::Call(std::shared_ptr<EngineContext> services, std::shared_ptr<OperationState> operation)
    : services_(std::move(services)),
      operation_(std::move(operation)),
      home_(&operation_->shards.first()),
      machine_(&operation_->rules),
      budget_(operation_->settings.budget.count()) {
    execution_.sealing = services_->sealing.get();
    if (const auto& settings = operation_->settings; settings.spilled_max > 0 && settings.max_response_bytes > 0) {
        execution_.answer_files = &services_->answer_files;
        execution_.spilled_max = settings.spilled_max;
    }
}

/// A call that is dropped half-way (a cancelled thread unwinds through an extension point) leaves its record to its
/// lease, and nothing else behind.
Call::~Call() {
    end_attempt();
    key_is(false);
    if (leads_) {
        Answer dropped;
        dropped.outcome = Outcome::fenced_off;
        land(dropped, protocol::Verdict::fenced_off);
    }
    if (counted_) services_->drain.leave();
    if (options_.done) {  // dropped on the way out of a process: its caller is answered all the same
        std::exchange(options_.done, nullptr)(made([this] {
            Answer dropped = bare(Outcome::unavailable);
            dropped.error = Error(ErrorKind::unavailable, "the engine was closed before this request ended");
            return dropped;
        }));
    }
}

// ---- in

Call::Admission Call::admit(EngineContext& services, OperationState& operation, const Request& request,
                            const Handler& handler) {
    Admission admission;
    admission.at = Clock::now();
    const auto refuse = [&](Error error, Outcome outcome = Outcome::refused) {
        Answer answer;
        answer.outcome = outcome;
        answer.message = services.telemetry->messages.text(error.code(), error.message());
        answer.request_id = request.request_id;
        answer.error = std::move(error);
        operation.metrics.answered(answer);
        admission.answer = std::move(answer);
    };
    if (services.drain.closed()) {
        refuse(Error(ErrorKind::unavailable, "the engine is shutting down").with_code("unavailable"),
               Outcome::unavailable);
        return admission;
    }
    if (auto wrong = wiring(services, operation, handler)) {
        refuse(*std::move(wrong));
        return admission;
    }
    if (operation.settings.enforcement == Enforcement::off) {
        admission.identity.keyed = false;
        return admission;
    }
    if (request.principal.empty() && operation.watches_credentials.load(std::memory_order_relaxed))
        warn_of_credentials(services, operation, request);
    if (request.body.size() > operation.settings.max_request_bytes) {
        refuse(
            Error(ErrorKind::rejected_input, "the request is larger than this operation takes", {}, "max-request-bytes")
                .with_code("request-too-large"));
        return admission;
    }
    identify::Identification who(operation.identifier, request);
    LocalCache::Found near;
    auto identity = who.key();
    if (identity && identity->keyed) {
        admission.hash = base::HashedKey(identity->trace_id).hash;
        near = look_near(services, operation, {identity->trace_id, admission.hash}, admission.at);
        auto hash = hash_of(services, who, near, {identity->trace_id, admission.hash});
        if (hash)
            identity->hash = *hash;
        else
            identity = std::move(hash).error();
    }
    if (!identity) {
        if (operation.settings.enforcement == Enforcement::observe) {
            operation.metrics.observed[telemetry::Would::refuse_key].add();
            admission.identity.keyed = false;
            return admission;
        }
        refuse(std::move(identity).error());
        return admission;
    }
    admission.identity = *std::move(identity);
    if (!admission.identity.keyed) return admission;
    if (operation.noise_watch.due(admission.at))
        for (const std::string& pointer : who.look_for_noise(operation.noise_watch, admission.identity))
            warn_of_noise(services, operation, pointer);
    if (near.result) admission.answer = from_cache(services, operation, request, admission.identity, *near.result);
    if (!admission.answer) admission.previous_keys = who.previous_identities(admission.identity);
    return admission;
}

/// A finished result that this very process has seen lately.
LocalCache::Found Call::look_near(EngineContext& services, const OperationState& operation, const base::HashedKey& key,
                                  Clock::time_point now) {
    if (operation.settings.local_cache.count() == 0 || operation.settings.enforcement != Enforcement::enforce)
        return {};
    auto found = services.cache.find(key, now);
    if (!found.result) services.telemetry->metrics.instance().local_cache[telemetry::CacheResult::miss].add();
    return found;
}

/// The request hash, without making it when the very same bytes were hashed before.
Result<RequestHash> Call::hash_of(EngineContext& services, identify::Identification& who, const LocalCache::Found& near,
                                  const base::HashedKey& key) {
    if (!near.result || who.hashed()) return who.hash();
    const auto& known = near.result->request_hash;
    const base::Digest verbatim = who.verbatim();
    if (near.verbatim == verbatim && known.scheme == who.scheme()) return known;
    auto made = who.hash();
    if (made && *made == known) services.cache.learn(key, near.result, verbatim);
    return made;
}

std::optional<Answer> Call::from_cache(EngineContext& services, OperationState& operation, const Request& request,
                                       const identify::Identity& identity, const CachedResult& hit) {
    auto& counters = services.telemetry->metrics.instance().local_cache;
    if (hit.request_hash != identity.hash) {
        counters[telemetry::CacheResult::other_request].add();
        return std::nullopt;  // the store's word decides about a mismatch
    }
    counters[telemetry::CacheResult::hit].add();
    Answer answer;
    if (operation.settings.on_finished == OnFinished::refuse) {
        answer.outcome = Outcome::duplicate;
        answer.message = services.telemetry->messages.text(telemetry::Message::duplicate);
    } else {
        answer.outcome = Outcome::replayed;
        answer.response = hit.response;
        answer.rejected = hit.status == RecordStatus::rejected;
    }
    answer.joined = true;
    answer.fencing_token = hit.version;
    answer.attempt = hit.attempts;
    answer.request_id = identify::request_id_for(request, identity);
    operation.metrics.joined.add();
    operation.metrics.answered(answer);
    return answer;
}

Answer Call::forked_answer() {
    Answer answer;
    answer.error = base::forked_error();
    answer.message = answer.error->text();
    return answer;
}

/// The handler called fork() and returned in the child. The attempt and its record are the parent's.
Call::Next Call::leave_to_parent() {
    base::never_destroy(shared_from_this());
    answer_ = forked_answer();
    answer_->handler_ran = true;
    return std::nullopt;
}

Answer Call::run(const std::shared_ptr<EngineContext>& services, const std::shared_ptr<OperationState>& operation,
                 const Request& request, const Handler& handler) {
    if (services->inherited()) return forked_answer();
    std::shared_ptr<Call> call;
    try {
        Admission admission = admit(*services, *operation, request, handler);
        if (admission.answer) {
            make_whole(*services, *admission.answer);
            return *std::move(admission.answer);
        }
        call = std::allocate_shared<Call>(base::RecyclingAllocator<Call>(), services, operation);
        call->request_ = &request;
        call->handler_ = &handler;
        call->identified(std::move(admission));
    } catch (const std::exception& fault) {
        Answer answer = plain_answer(*services, fault, false);
        operation->metrics.answered(answer);
        return answer;
    }
    call->begin_work();
    return call->take_answer();
}

void Call::start(const std::shared_ptr<EngineContext>& services, const std::shared_ptr<OperationState>& operation,
                 Request request, Handler handler, CallOptions options) {
    if (services->inherited()) return options.done(forked_answer());  // the executor may have no threads here
    std::shared_ptr<Call> call;
    std::optional<Answer> answer;
    try {
        Admission admission = admit(*services, *operation, request, handler);
        answer = std::move(admission.answer);
        if (!answer) {
            call = std::allocate_shared<Call>(base::RecyclingAllocator<Call>(), services, operation);
            call->own_request_.emplace(std::move(request));
            call->own_handler_.emplace(std::move(handler));
            call->request_ = &*call->own_request_;
            call->handler_ = &*call->own_handler_;
            call->identified(std::move(admission));
            call->options_ = std::move(options);
            if (call->options_.caller_gone.stop_possible()) {
                call->on_caller_gone_.emplace(call->options_.caller_gone, [weak = std::weak_ptr<Call>(call)] {
                    if (const auto alive = weak.lock()) alive->caller_left();
                });
            }
        }
    } catch (const std::exception& fault) {
        if (call && call->options_.done) options = std::exchange(call->options_, {});
        answer = plain_answer(*services, fault, false);
        operation->metrics.answered(*answer);
    }
    if (answer) return hand_over(services, options, *std::move(answer));
    call->begin_work();
}

void Call::identified(Admission admission) {
    identify::Identity& identity = admission.identity;
    started_ = now_ = admission.at;
    trace_hash_ = admission.hash;
    keyed_ = identity.keyed;
    hash_ = identity.hash;
    key_source_ = identity.source;
    previous_keys_ = std::move(admission.previous_keys);
    execution_.request_id = identify::request_id_for(*request_, identity);
    execution_.key = std::move(identity.key);
    execution_.trace_id = std::move(identity.trace_id);
    home_ = &operation_->shards.of(execution_.trace_id);
    execution_.operation = operation_->name;
    execution_.owner = base::new_owner_id();
}

void Call::count_call() {
    if (!std::exchange(counted_, true)) services_->drain.enter();
}

void Call::begin_work() {
    if (!previous_keys_.empty() && !home_->store->store()->waits_for_this_thread()) return reserve_previous_keys();
    Next first;
    try {
        first = first_step();
    } catch (const std::exception& fault) {
        return end_with(plain_answer(*services_, fault, false));
    }
    if (first) drive(*first);
}

/// Nothing: it has been answered, or waits for its leader.
Call::Next Call::first_step() {
    const auto end = [this](Answer answer) -> Next {
        end_with(std::move(answer));
        return std::nullopt;
    };
    count_call();
    if (services_->drain.closed())
        return end(refused(Error(ErrorKind::unavailable, "the engine is shutting down"), Outcome::unavailable));
    if (!keyed_ || operation_->settings.enforcement != Enforcement::enforce) return event(Event::Kind::start);
    if (home_->store->store()->waits_for_this_thread())
        return end(refused(Error(ErrorKind::unsupported, "a protected call inside an atomic body of the same database",
                                 {}, "make it before or after the body, or in another database")));
    if (services_->attempts.load(std::memory_order_relaxed) >=
        static_cast<std::int64_t>(services_->settings.limits.attempts_max))
        return end(
            refused(Error(ErrorKind::overloaded, "too many attempts run in this process", {}, "limits.attempts-max"),
                    Outcome::unavailable));
    if (!join_or_lead()) return std::nullopt;
    return first_event();
}

// ---- the loop

void Call::drive(Event first) {
    for (Next next = first; next;) next = step(*next);
}

Call::Next Call::step(Event& event) {
    if (services_->inherited()) return leave_to_parent();
    try {
        note_time(event);
        if (gone_.load(std::memory_order_acquire) && !told_gone_) {
            told_gone_ = true;
            if (!handler_ran_) {
                const Action action = next_action(this->event(Event::Kind::abandon));
                // It was waiting, and stops: what ended the wait doesn't matter any more.
                if (action.kind != Action::Kind::none) return perform(action);
            }
        }
        return perform(next_action(event));
    } catch (const std::exception& fault) {
        return broken_off(fault);
    }
}

protocol::Action Call::next_action(const Event& event) {
    const bool enforced = keyed_ && operation_->settings.enforcement == Enforcement::enforce;
    return enforced ? machine_.on(event) : unprotected(event);
}

void Call::job_done(const std::shared_ptr<Job>& job, std::optional<Error> lost) noexcept {
    const auto self = shared_from_this();
    go_on([&]() -> Next {
        if (lost) return lost_job(*std::move(lost));
        if (auto* const store = dynamic_cast<StoreJob*>(job.get())) return from_store(*store);
        return entered(std::move(std::get<Result<EnterOutcome>>(static_cast<GateJob&>(*job).out)));
    });
}

// ---- out

/// S53: an answer that lies in a file is read by whoever may block: the caller, or the executor of the answers. What
/// stays a tombstone says so in the catalogue's words.
void Call::make_whole(const EngineContext& services, Answer& answer) {
    if (!answer.response.tombstone) return;
    try {
        if (payload::is_spilled(answer.response)) answer.response = services.answer_files.whole(answer.response);
        if (answer.response.tombstone)
            answer.message = services.telemetry->messages.text(telemetry::Message::done_not_stored);
    } catch (const std::exception& fault) {
        answer = plain_answer(services, fault, answer.handler_ran);
    }
}

/// An answer goes to its caller's executor; it is told on this very thread if that takes no more work, or if there is
/// no memory to ask it.
void Call::hand_over(const std::shared_ptr<EngineContext>& services, CallOptions& options, Answer answer) {
    struct Told {
        std::shared_ptr<EngineContext> services;
        std::function<void(Answer)> done;  ///< kept until all is over: it may own the executor
        Answer answer;
        bool told = false;
        void run() {
            told = true;
            make_whole(*services, answer);
            done(std::move(answer));
        }
    };
    Executor& executor = options.answers ? *options.answers : *options.executor;
    Told here{services, std::exchange(options.done, nullptr), std::move(answer)};
    if (&executor == &inline_executor()) return here.run();
    std::shared_ptr<Told> there;
    try {
        there = std::make_shared<Told>();
        *there = std::move(here);
        executor.post([there] { there->run(); });
    } catch (...) {
        if (!there) return here.run();
        if (there->told) throw;  // it ran here, and the caller's own code threw or ended this thread
        there->run();
    }
}

/// An answer without the machine.
void Call::end_with(Answer answer) {
    operation_->metrics.answered(answer);
    deliver(std::move(answer));
    finish_call();
}

void Call::deliver(Answer answer) {
    report(answer);
    if (options_.executor) return hand_over(services_, options_, std::move(answer));
    make_whole(*services_, answer);
    answer_ = std::move(answer);
    left_ = true;  // what is still to be done is done without the caller
    request_ = nullptr;
    handler_ = nullptr;
}

void Call::finish_call() {
    if (ambiguous_) resolved(*ambiguous_);
    end_attempt();
    key_is(false);  // unless it was found to be new
    land_late();
    if (counted_) {
        counted_ = false;
        services_->drain.leave();
    }
}

Answer Call::take_answer() {
    Answer answer = *std::move(answer_);
    answer_.reset();
    return answer;
}

void Call::caller_left() {
    if (gone_.exchange(true, std::memory_order_acq_rel)) return;
    const auto self = shared_from_this();
    leader_is_late(signal_.load(std::memory_order_acquire), true);  // if it waits for one
    if (waits_for_change_.load(std::memory_order_acquire)) woken(signal_.load(std::memory_order_acquire));
}

}  // namespace nebis::runtime
