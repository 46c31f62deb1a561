// SPDX-License-Identifier: Apache-2.0
#include "gate_server.hpp"

#include "payload/sealer.hpp"

#include <algorithm>

namespace nebis::sim {
namespace {

constexpr std::size_t remembered = 200;

Nanos now() { return Schedule::the().now(); }

}  // namespace

GateServer::Key GateServer::look(const std::string& trace_id) const {
    const auto at = keys_.find(trace_id);
    Key key = at == keys_.end() ? Key{} : at->second;
    if (key.lock && key.lock->until <= now()) key.lock.reset();
    if (key.result && key.result->until <= now()) key.result.reset();
    return key;
}

GateServer::Key& GateServer::change(const std::string& trace_id) {
    const Key key = look(trace_id);
    before_.emplace_back(trace_id, key);
    if (before_.size() > remembered) before_.pop_front();
    return keys_.insert_or_assign(trace_id, key).first->second;
}

void GateServer::mix_up(CachedResult& result) {
    if (payload::is_sealed(result.response) && dice_.percent(50))
        result.response.body.back() ^= 1;
    else
        result.trace_id.append(" of somebody else");
}

EnterOutcome GateServer::enter(const EnterRequest& request) {
    const std::string trace_id(request.trace_id);
    const Key key = look(trace_id);
    EnterOutcome out;
    if (key.result && key.result->result.request_hash == request.request_hash) {
        out.kind = EnterOutcome::Kind::finished;
        out.result = key.result->result;
        if (dice_.in_million(static_cast<std::uint64_t>(plan_.mixups_ppm))) mix_up(*out.result);
    } else if (key.lock && key.lock->owner != request.owner) {
        out.kind = EnterOutcome::Kind::held;
        out.remaining_millis = std::max<std::int64_t>(1, (key.lock->until - now()) / milli);
    } else {
        change(trace_id).lock = Lock{request.owner, now() + request.lease_millis * milli};
    }
    return out;
}

bool GateServer::leave(const LeaveRequest& request) {
    const std::string trace_id(request.trace_id);
    const Key key = look(trace_id);
    if (!key.lock || key.lock->owner != request.owner) return false;
    Key& changed = change(trace_id);
    changed.lock.reset();
    if (request.result && request.result_ttl_millis > 0)
        changed.result = Result{*request.result, now() + request.result_ttl_millis * milli};
    return true;
}

bool GateServer::renew(const LockRenewRequest& request) {
    const std::string trace_id(request.trace_id);
    const Key key = look(trace_id);
    if (!key.lock || key.lock->owner != request.owner) return false;
    change(trace_id).lock->until = now() + request.lease_millis * milli;
    return true;
}

void GateServer::evict(const std::string& trace_id, const Owner* take, std::int64_t lease_millis) {
    Key& key = change(trace_id);
    key = {};
    if (take) key.lock = Lock{*take, now() + lease_millis * milli};
}

void GateServer::forget_everything() {
    keys_.clear();
    before_.clear();
}

void GateServer::forget_last(std::size_t writes) {
    for (; writes > 0 && !before_.empty(); --writes) {
        keys_[before_.back().first] = before_.back().second;
        before_.pop_back();
    }
}

std::size_t GateServer::endless() const {
    constexpr Nanos longest = 3600 * second;
    return static_cast<std::size_t>(std::ranges::count_if(
        keys_, [](const auto& key) { return key.second.lock && key.second.lock->until > now() + longest; }));
}

}  // namespace nebis::sim
