// SPDX-License-Identifier: Apache-2.0
#include "cache_reader.hpp"

#include "entry.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace nebis::redis {
namespace {

EnterOutcome outcome_of(const EnterRequest& request, const Reply& value, const Reply& lock) {
    EnterOutcome outcome;
    outcome.kind = EnterOutcome::Kind::held;
    if (value.kind != Reply::Kind::text) return outcome;
    if (is_ticket(value.text)) {
        // A purge that holds the lock may delete the record later, and die before it has deleted this ticket.
        if (lock.kind == Reply::Kind::nil && value.text == ticket_of(request.owner))
            outcome.kind = EnterOutcome::Kind::granted;
        return outcome;
    }
    auto result = decode(value.text, request.trace_id);
    outcome.unreadable_result = !result;
    if (result && result->request_hash == request.request_hash) {
        outcome.kind = EnterOutcome::Kind::finished;
        outcome.result = std::move(result);
    }
    return outcome;
}

}  // namespace

void CacheReader::enter(std::span<const EnterRequest> in, std::span<Result<EnterOutcome>> out, Deadline deadline) {
    if (in.empty()) return;
    std::vector<Call> tickets;
    std::vector<std::string> keys;
    for (const EnterRequest& request : in) {
        Names names = names_of(prefix_, request.trace_id);
        const std::string lease = std::to_string(std::max<std::int64_t>(request.lease_millis, 1));
        tickets.push_back({nullptr, {names.result}, {ticket_of(request.owner), "NX", "PX", lease}, "SET"});
        keys.push_back(std::move(names.result));
        keys.push_back(std::move(names.lock));
    }
    const auto values = read_after(std::move(tickets), std::move(keys), deadline);
    std::vector<Call> deletions;
    for (std::size_t i = 0; i < in.size(); ++i) {
        const Result<Reply>&value = values[2 * i], &lock = values[2 * i + 1];
        if (!value || !lock) {
            out[i] = value ? lock.error() : value.error();
            continue;
        }
        out[i] = outcome_of(in[i], *value, *lock);
        if (out[i]->unreadable_result)
            deletions.push_back({nullptr, {names_of(prefix_, in[i].trace_id).result}, {}, "DEL"});
    }
    if (!deletions.empty()) run_all(line_, deletions, deadline);
}

std::vector<Result<Reply>> CacheReader::read_after(std::vector<Call> calls, std::vector<std::string> keys,
                                                   Deadline deadline) {
    if (uses_mget_) {
        calls.push_back({nullptr, std::move(keys), {}, "MGET"});
        auto replies = run_all(line_, calls, deadline);
        keys = std::move(calls.back().keys);
        Result<Reply>& all = replies.back();
        if (all && all->elements.size() == keys.size())
            return {std::make_move_iterator(all->elements.begin()), std::make_move_iterator(all->elements.end())};
        if (!all && !replies.front()) return {keys.size(), all};
        uses_mget_ = false;
        calls.clear();
    }
    const auto writes = std::ssize(calls);
    for (std::string& key : keys) calls.push_back({nullptr, {std::move(key)}, {}, "GET"});
    auto replies = run_all(line_, calls, deadline);
    replies.erase(replies.begin(), replies.begin() + writes);
    return replies;
}

}  // namespace nebis::redis
