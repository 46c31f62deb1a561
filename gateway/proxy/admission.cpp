// SPDX-License-Identifier: Apache-2.0
// The part of an EngineCall that waits: for a slot at the service before the claim, and for room for a large replay.
// A request never waits while it holds a key that it has not sent, so a crash or a stop holds only what was sent.
#include "capacity/body_budget.hpp"
#include "outcomes/replay.hpp"
#include "proxy/attempt.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

/// A replay of this size is part of `Room::request_bytes`.
constexpr std::size_t included_replay_bytes = 2 * 1024;

Use use_of_replay(std::size_t room) { return room > 2 * Memory::max_small_bytes ? Use::large : Use::small; }

/// If the record cannot be read, the engine has an answer for that too.
std::function<bool()> repeat_job(const Client& client, Request request) {
    return [engine = *client.setup->engine, operation = client.route->operation, request = std::move(request)] {
        const auto record = engine.inspect(operation, request);
        if (!record) return true;
        if (!*record) return false;
        const Record& found = **record;
        return found.status != RecordStatus::fail && !(is_final(found.status) && found.expire_time <= found.now);
    };
}

}  // namespace

Task<std::optional<Answer>> EngineCall::run(Request request, const std::function<Request()>& copy) {
    const bool has_queue = route_.upstream->max_requests > 0 && !route_.observes;
    std::optional<Fault> refusal;
    if (has_queue && !slot_.instance()) refusal = co_await take_slot(copy, true);
    while (!refusal) {
        std::optional<Answer> answer = co_await call_once(std::exchange(request, {}));
        if (answer && relay_ && relay_->lacked_slot()) {
            // It was no repeat after all, or its instance could not be reached. Its key is free again.
            relay_.reset();
            client_.has_only_copy = client_.has_receipt = false;
            refusal = co_await take_slot(copy, false);
        } else if (answer && replay_ && replay_->was_discarded) {
            slot_ = {};
            const std::size_t bytes = replay_->needed_bytes;
            refusal = co_await wait_for_room(client_, client_.room.response, use_of_replay(bytes), bytes);
        } else {
            co_return answer;
        }
        if (!refusal) request = copy();
    }
    client_.refuse(refusal->word, std::move(refusal->detail));
    co_return std::nullopt;
}

/// Leaves a repeat without a slot, because the engine answers it without the service.
Task<std::optional<Fault>> EngineCall::take_slot(const std::function<Request()>& copy, bool may_be_repeat) {
    const Upstream& upstream = *route_.upstream;
    if (!patience_) patience_.emplace(client_, Limit::upstream_requests, route_.timeout);
    Balancer::Choice choice = choose_instance(client_, upstream);
    if (choice.must_wait && may_be_repeat) {
        const bool repeats = co_await is_repeat(copy());
        if (repeats) co_return std::nullopt;
    }
    if (choice.must_wait || !may_be_repeat) {
        choice = {};
        const Instances none;
        auto waited = co_await wait_for_instance(client_, upstream, none, *patience_);
        if (!waited) co_return std::move(waited).error();
        choice = *std::move(waited);
    }
    // Such a duplicate would keep its slot for as long as the first request runs.
    if (may_be_repeat && route_.operation.on_duplicate() == OnDuplicate::wait) {
        const bool repeats = co_await is_repeat(copy());
        if (repeats) co_return std::nullopt;
    }
    slot_ = std::move(choice.slot);
    co_return std::nullopt;
}

Task<bool> EngineCall::is_repeat(Request request) {
    if (!client_.may_run_blocking()) co_return true;
    // Finding the key may decompress the body, which only a few threads may do at once.
    const bool reads_body = route_.key_header.empty() && is_slow_to_hash(client_);
    auto job = client_.run_blocking(repeat_job(client_, std::move(request)),
                                    reads_body ? client_.worker.shared.hashing.get() : nullptr);
    const std::optional<bool> repeats = co_await job;
    co_return repeats.value_or(true);
}

/// The size of a replay is not known before it has been read, and thousands can arrive at once. One that does not fit
/// is discarded, and read again when there is room.
std::shared_ptr<EngineCall::Replay> EngineCall::count_replay(Answer& answer, const std::shared_ptr<Memory>& memory,
                                                             std::size_t room) {
    if (answer.outcome != Outcome::replayed || answer.handler_ran) return nullptr;
    const std::size_t size = max_replayed_bytes(answer.response);
    // It is copied once, into the socket's output.
    const std::size_t bytes = std::min(2 * size, memory->max_portion());
    if (size <= included_replay_bytes || bytes <= room) return nullptr;
    std::shared_ptr<Replay> replay;
    try {
        replay = std::make_shared<Replay>(memory);
    } catch (const std::bad_alloc&) {  // the answer must still be delivered
        return nullptr;
    }
    replay->needed_bytes = bytes;
    replay->was_discarded = !replay->hold.try_grow(bytes, memory->ceiling(use_of_replay(bytes)));
    if (replay->was_discarded) std::string().swap(answer.response.body);
    return replay;
}

}  // namespace nebis::gateway
