// SPDX-License-Identifier: Apache-2.0
#include "clients.hpp"

#include "identify/request_forms.hpp"
#include "identify/trace_id.hpp"
#include "programs/shop.hpp"
#include "settings.hpp"

#include <algorithm>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

namespace nebis::sim {
namespace {

using proof::Said;

constexpr Nanos longest_settling = 120 * second;
constexpr std::size_t uses_of_a_key = 12;
constexpr std::size_t most_in_batch = 4;

std::string text_of(const Response& response) {
    std::string text = std::to_string(response.status);
    for (const auto& [name, value] : response.headers) text.append(" ").append(name).append(": ").append(value);
    return text + " " + response.body;
}

/// What an exception of the handler says to its own caller. `harmless`: nothing has happened when it is none of Nebis'.
Said word_of(const std::exception_ptr& failure, bool harmless) {
    try {
        std::rethrow_exception(failure);
    } catch (const NotExecuted&) {
        return Said::not_executed;
    } catch (const OutcomeUnknown&) {
        return Said::unknown;
    } catch (...) {
        return harmless ? Said::not_executed : Said::unknown;
    }
}

void take_down(const Answer& answer, bool harmless, proof::Call& call) {
    call.recorded = answer.recorded;
    call.unprotected = answer.unprotected;
    call.replayed = answer.outcome == Outcome::replayed;
    call.version = answer.fencing_token;
    // This database damages nothing: what one instance can't read, another one shouldn't have written.
    if (answer.error && answer.error->kind() == ErrorKind::corrupt) {
        call.said = Said::surprise;
        call.answer = answer.error->text();
        return;
    }
    switch (answer.outcome) {
        case Outcome::fresh:
        case Outcome::replayed:
            if (answer.failure && !answer.rejected) {
                call.said = answer.error ? Said::unknown : word_of(answer.failure, harmless);
                return;
            }
            call.said = answer.rejected ? Said::rejected : Said::success;
            call.answer = text_of(answer.response);
            if (answer.response.status == 0) call.said = Said::surprise;  // nobody has ever said that
            return;
        case Outcome::in_progress: call.said = Said::in_progress; return;
        case Outcome::mismatch: call.said = Said::mismatch; return;
        case Outcome::outcome_unknown:
        case Outcome::fenced_off: call.said = Said::unknown; return;
        case Outcome::duplicate: call.said = Said::duplicate; return;
        case Outcome::unavailable: call.said = Said::unavailable; return;
        case Outcome::refused:
            if (answer.error && answer.error->code() == "too-many-new-keys") {
                call.said = Said::unavailable;
                return;
            }
            call.said = Said::surprise;
            call.answer = answer.error ? answer.error->text() : "refused";
            return;
    }
}

/// What a batch of calls came to, as far as it is known.
struct Replies {
    explicit Replies(std::size_t size) : answers(size), left(size) {}
    std::vector<std::optional<Answer>> answers;
    std::size_t left;
    void got(std::size_t i, Answer answer) {
        if (answers[i]) std::abort();  // `done` is called once
        answers[i] = std::move(answer);
        --left;
        Schedule::the().wake(this);
    }
};

/// A Spring controller's method has scheme 4 when a client calls it, and scheme 3 when code does. Either call may be
/// the retry of the other.
void vary_hash_scheme(Request& request, Dice& dice) {
    request.arguments = true;
    if (dice.percent(50))
        request.forms = std::make_shared<identify::RequestForms>(identify::RequestForms{.received = request});
}

}  // namespace

Clients::Clients(World& world, Fleet& fleet)
    : world_(world),
      fleet_(fleet),
      unlisted_is_harmless_(says(world.plan, "unlisted", "fail")),
      answers_may_be_too_large_(number_of(world.plan, "max-response-bytes") != unwritten) {}

Clients::Wish& Clients::wish(std::size_t number) {
    while (wishes_.size() <= number) {
        const std::size_t next = wishes_.size();
        auto made = std::make_unique<Wish>();
        made->key = std::string(proof::planted_secret) + "-" + std::to_string(next);
        made->service = next % world_.services.size();
        const Service& service = world_.services[made->service];
        made->trace_id = identify::make_trace_id("", "", service.operation, made->key);
        made->logical = proof::logical_id(next * 2 + 16);
        made->other = proof::logical_id(next * 2 + 17);
        proof::KeyHistory& history = world_.evidence.of(made->trace_id);
        history.key = made->trace_id;
        service.workload->promise(history);
        wishes_.push_back(std::move(made));
    }
    return *wishes_[number];
}

/// A few keys are hot; after some uses others take their place.
Clients::Wish& Clients::any_wish(Dice& dice) {
    const std::size_t first = asked_++ / uses_of_a_key;
    return wish(first + dice.below(static_cast<std::uint64_t>(world_.plan.keys)));
}

Request Clients::request(const Wish& wish, const std::string& logical) {
    Request request;
    request.method = "POST";
    request.path = "/work";
    request.content_type = "application/json";
    request.headers = {{"Idempotency-Key", wish.key}};
    request.body = "{\"id\":\"" + logical + "\"}";
    return request;
}

void Clients::want() {
    std::vector<std::thread> threads;
    for (int i = 0; i < world_.plan.clients; ++i) threads.emplace_back([this, i] { client(i); });
    for (std::thread& thread : threads) thread.join();
}

void Clients::client(int number) {
    Dice dice(world_.plan.seed, "client " + std::to_string(number));
    Schedule& schedule = Schedule::the();
    for (std::int64_t i = 0; i < world_.plan.calls; ++i) {
        std::vector<Wish*> wishes{&any_wish(dice)};
        const std::int64_t shape = world_.plan.shape == 3 ? dice.between(0, 2) : world_.plan.shape;
        if (shape == 2)
            for (std::size_t more = dice.below(most_in_batch); more > 0; --more)
                if (Wish& other = any_wish(dice); other.service == wishes.front()->service) wishes.push_back(&other);
        ask(wishes, dice, dice.between(1, world_.plan.patience) * milli, false);
        if (must_still_end(*wishes.front()) && dice.percent(25))  // races with the retries of other clients
            operator_looks(*wishes.front(), dice.below(fleet_.size()));
        schedule.sleep(nullptr, schedule.now() + dice.between(0, world_.plan.pause * 2) * milli);
    }
}

void Clients::ask(const std::vector<Wish*>& wishes, Dice& dice, Nanos patience, bool settling) {
    Schedule& schedule = Schedule::the();
    const auto& instance = fleet_.at(dice.below(fleet_.size()));
    const bool in_batch = wishes.size() > 1;
    const bool calls_back = !in_batch && (world_.plan.shape == 1 || (world_.plan.shape == 3 && dice.percent(50)));
    const auto replies = std::make_shared<Replies>(wishes.size());
    std::vector<proof::Call> calls;
    std::vector<BatchItem> items;
    std::vector<bool> is_first;
    for (Wish* const wish : wishes) {
        is_first.push_back(wish->calls++ == 0);
        const bool changed = !settling && dice.percent(static_cast<std::uint64_t>(world_.plan.other_payload));
        proof::Call call;
        call.logical = changed ? wish->other : wish->logical;
        call.instance = instance->node();
        call.sent = Evidence::wall_micros(schedule.now());
        items.push_back({request(*wish, call.logical)});
        if (world_.plan.mixed_schemes) vary_hash_scheme(items.back().request, dice);
        calls.push_back(std::move(call));
    }
    std::stop_source gone;
    const Nanos end = schedule.now() + patience;
    const std::shared_ptr<Instance> asked = instance;
    if (asked->up()) {
        world_.evidence.operations.insert(wishes.front()->service);
        std::vector<std::string> keys;
        for (const Wish* const wish : wishes) keys.push_back(wish->trace_id);
        asked->push([this, asked, replies, items, keys, calls_back, gone, service = wishes.front()->service](
                        const Engine& engine, const Instance::Operations& operations) {
            const Operation& operation = operations[service];
            const Workload& workload = *world_.services[service].workload;
            const Handler handler =
                workload.handler ? workload.handler(world_) : workload.handler_with_steps(world_, engine);
            if (items.size() > 1) {
                const Thread* const here = Schedule::the().self();
                world_.evidence.batches[here] = keys;
                auto answers = engine.run_batch(operation, items, [&](std::size_t) { return handler; });
                world_.evidence.batches.erase(here);
                for (std::size_t i = 0; i < answers.size(); ++i) {
                    asked->answered();
                    replies->got(i, std::move(answers[i]));
                }
            } else if (calls_back) {
                const auto executor = std::make_shared<InstanceExecutor>(*asked, world_.evidence, keys.front());
                AsyncOptions options;
                options.caller_gone = gone.get_token();
                engine.run_async(operation, items.front().request, handler, *executor, options,
                                 [replies, executor, asked](Answer answer) {
                                     asked->answered();
                                     replies->got(0, std::move(answer));
                                 });
            } else {
                Answer answer = engine.run(operation, items.front().request, handler);
                asked->answered();
                replies->got(0, std::move(answer));
            }
        });
        while (replies->left > 0 && schedule.now() < end) schedule.sleep(replies.get(), end);
        if (replies->left > 0 && calls_back)
            asked->push([gone](const Engine&, const Instance::Operations&) mutable { gone.request_stop(); });
    }
    for (std::size_t i = 0; i < wishes.size(); ++i) {
        proof::Call& call = calls[i];
        proof::KeyHistory& history = world_.evidence.of(wishes[i]->trace_id);
        if (replies->answers[i]) {
            take_down(*replies->answers[i], history.atomic || unlisted_is_harmless_, call);
            // A duplicate may overtake the first call, which is then rightly told that its key is in progress.
            const bool refused =
                call.said == Said::unavailable || (call.said == Said::in_progress && wishes[i]->calls == 1);
            world_.evidence.refusals += refused && is_first[i] ? 1 : 0;
            const auto millis = static_cast<std::uint64_t>(Evidence::wall_micros(schedule.now()) - call.sent) / 1000;
            if (is_first[i]) world_.evidence.slowest_call = std::max(world_.evidence.slowest_call, millis);
            call.told_only = answers_may_be_too_large_ && replies->answers[i]->response.tombstone;
        }
        call.answered = Evidence::wall_micros(schedule.now());
        trace([&] {
            return "client asked node " + std::to_string(call.instance) + " for " + call.logical + " under " +
                   wishes[i]->key + " " + std::to_string(call.answered - call.sent) +
                   " µs ago and is told: " + std::string(to_string(call.said)) + " " + call.answer;
        });
        const bool final = call.said == Said::success || call.said == Said::rejected || call.said == Said::duplicate;
        if (final) wishes[i]->answered = true;
        // The changed payload may have come first; then it is the key's own.
        if (call.said == Said::mismatch && call.logical == wishes[i]->logical)
            std::swap(wishes[i]->logical, wishes[i]->other);
        history.calls.push_back(std::move(call));
    }
}

void Clients::settle() {
    Schedule& schedule = Schedule::the();
    const Nanos end = schedule.now() + longest_settling;
    std::vector<std::thread> threads;
    for (auto& wish : wishes_) {
        const proof::KeyHistory& history = world_.evidence.of(wish->trace_id);
        if (history.calls.empty()) continue;
        if (history.forgotten.at > 0) wish->answered = false;  // a retry is what makes it good
        threads.emplace_back([this, &wish = *wish, end] {
            Dice dice(world_.plan.seed, wish.key);
            if (world_.plan.has_callback() && must_still_end(wish) && dice.percent(50)) abandon(wish, end);
            const auto is_done = [&] { return wish.answered && !must_still_end(wish); };
            for (int tries = 1; !is_done() && Schedule::the().now() < end; ++tries) {
                ask({&wish}, dice, 8 * second, true);
                if (is_done()) break;
                if (tries % 3 == 0) operator_looks(wish);
                pause_after(tries, dice);
            }
        });
    }
    for (std::thread& thread : threads) thread.join();
    for (auto& [key, history] : world_.evidence.keys) std::ranges::stable_sort(history.calls, {}, &proof::Call::sent);
}

/// A retry of a request with steps makes many calls to the store. Without a back-off, a slow one stays overloaded.
void Clients::pause_after(int tries, Dice& dice) const {
    const bool has_steps = std::ranges::any_of(
        world_.services, [](const Service& service) { return service.workload->step_policy != nullptr; });
    const int factor = has_steps ? std::clamp(tries / 2, 1, 20) : 1;
    Schedule::the().sleep(nullptr, Schedule::the().now() + factor * dice.between(1, 200) * milli);
}

bool Clients::must_still_end(const Wish& wish) const {
    const auto& rows = world_.evidence.of(wish.trace_id).rows;
    const bool open = !rows.empty() && rows.back().after && !is_final(rows.back().after->status);
    return open && world_.services[wish.service].workload->attend;
}

void Clients::abandon(const Wish& wish, Nanos until) {
    Schedule& schedule = Schedule::the();
    for (int tries = 1; must_still_end(wish) && schedule.now() < until; ++tries) {
        operator_looks(wish, world_.dice.below(fleet_.size()));
        pause_after(tries, world_.dice);
    }
}

// ---- operators

void Clients::operator_looks(const Wish& wish, std::size_t place) {
    const auto instance = fleet_.at(place);
    if (!instance->up()) return;
    const auto done = std::make_shared<bool>(false);
    instance->push([this, done, &wish](const Engine& engine, const Instance::Operations& operations) {
        const Operation& operation = operations[wish.service];
        const Workload& workload = *world_.services[wish.service].workload;
        const Request asked = request(wish, wish.logical);
        const auto record = engine.inspect(operation, asked);
        if (record && *record && (*record)->status == RecordStatus::unknown) {
            const Nanos until = Schedule::the().now() + second;
            const auto truth = workload.truth ? workload.truth(world_, **record)
                                              : world_.bank.settle((*record)->trace_id, (*record)->version, until);
            if (truth) {
                const auto settled = engine.settle(operation, asked, *truth, "the bank says so");
                if (settled && *settled) world_.evidence.struck(Trouble::settled);
            } else if (workload.attend) {
                workload.attend(world_, engine, operation, **record);
            }
        }
        *done = true;
        Schedule::the().wake(done.get());
    });
    const Nanos end = Schedule::the().now() + 10 * second;
    while (!*done && Schedule::the().now() < end) Schedule::the().sleep(done.get(), end);
}

void Clients::operator_settles() {
    if (world_.dice.percent(30)) {  // upkeep, by hand and beside the scheduled one
        const auto instance = fleet_.at(world_.dice.below(fleet_.size()));
        if (!instance->up()) return;
        return instance->push([](const Engine& engine, const Instance::Operations&) {
            (void)engine.recover_now();
            (void)engine.clean_now();
        });
    }
    if (!wishes_.empty()) operator_looks(*wishes_[world_.dice.below(wishes_.size())]);
}

void Clients::operator_purges() {
    if (wishes_.empty()) return;
    const Wish& wish = *wishes_[world_.dice.below(wishes_.size())];
    const auto instance = fleet_.at(world_.dice.below(fleet_.size()));
    if (!instance->up()) return;
    instance->push([this, &wish](const Engine& engine, const Instance::Operations& operations) {
        const auto gone = engine.purge(operations[wish.service], request(wish, wish.logical), "an operator's whim");
        if (gone && *gone) world_.evidence.struck(Trouble::purged);
    });
}

}  // namespace nebis::sim
