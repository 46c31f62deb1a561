// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "base/digest.hpp"
#include "cache_reader.hpp"
#include "entry.hpp"
#include "payload/cache_only.hpp"
#include "scripts.hpp"

#include <algorithm>
#include <exception>
#include <utility>
#include <vector>

namespace nebis::redis {
namespace {

Error strange() {
    return Error(ErrorKind::maybe_applied, "Redis returned an unexpected reply to a script", {},
                 "check that no proxy between Nebis and Redis rewrites replies")
        .with_code("redis-protocol");
}

std::string bytes_of(const Owner& owner) { return std::string(base::as_text(owner.bytes)); }

/// Returns at least 1, because every lock needs a TTL and Redis rejects one of 0.
std::string lease_of(std::int64_t millis) { return std::to_string(std::max<std::int64_t>(millis, 1)); }

/// Moves the strings into a vector. An initializer list would copy them.
template <class... Words>
std::vector<std::string> list_of(Words... words) {
    std::vector<std::string> all;
    all.reserve(sizeof...(words));
    (all.push_back(std::move(words)), ...);
    return all;
}

class Session final : public GateSession, public payload::CacheOnlySession {
public:
    Session(std::shared_ptr<Router> line, Usage usage)
        : line_(std::move(line)), usage_(std::move(usage)), channel_(usage_.wake ? channel_of(usage_.prefix) : "") {}

    void enter(std::span<const EnterRequest> in, std::span<Result<EnterOutcome>> out, Deadline deadline) override {
        guarded(out, [&] {
            if (reader_) return reader_->enter(in, out, deadline);
            std::vector<std::size_t> all(in.size());
            for (std::size_t i = 0; i < all.size(); ++i) all[i] = i;
            const auto unreadable = enter_rows(in, all, out, deadline, usage_.results);
            // Retry these rows without the cache. The attempt that finishes will overwrite the unreadable result.
            if (unreadable.empty()) return;
            enter_rows(in, unreadable, out, deadline, false);
            for (const std::size_t row : unreadable)
                if (out[row]) out[row]->unreadable_result = true;
        });
    }

    void leave(std::span<const LeaveRequest> in, std::span<Result<bool>> out, Deadline deadline) override {
        yes_or_no(out, deadline, [&](std::size_t i) {
            Call call = reader_ ? call_of(Scripts::all().fill, in[i].trace_id, {ticket_of(in[i].owner), channel_})
                                : call_of(Scripts::all().leave, in[i].trace_id, {bytes_of(in[i].owner), channel_});
            if (usage_.results && in[i].result && in[i].result_ttl_millis > 0 && is_terminal(in[i].result->status)) {
                call.arguments.push_back(std::to_string(in[i].result_ttl_millis));
                call.arguments.push_back(encode(*in[i].result));
            }
            return call;
        });
    }

    void renew(std::span<const LockRenewRequest> in, std::span<Result<bool>> out, Deadline deadline) override {
        yes_or_no(out, deadline, [&](std::size_t i) {
            Call call =
                call_of(Scripts::all().renew, in[i].trace_id, {bytes_of(in[i].owner), lease_of(in[i].lease_millis)});
            // Pass only the lock's key: during a slot migration, a node may refuse a call with two keys.
            call.keys.resize(1);
            return call;
        });
    }

    Result<void> evict(std::string_view trace_id, const Owner* take, std::int64_t lease_millis,
                       Deadline deadline) override {
        Result<bool> out = Error(ErrorKind::internal, "not set");
        yes_or_no({&out, 1}, deadline, [&](std::size_t) {
            Call call = call_of(Scripts::all().evict, trace_id, {});
            if (take) call.arguments = {bytes_of(*take), lease_of(lease_millis)};
            return call;
        });
        return out ? Result<void>() : Result<void>(std::move(out).error());
    }

    GateSession& without_locks() override {
        if (!cache_) {
            auto cache = std::make_unique<Session>(line_, usage_);
            cache->reader_.emplace(*line_, usage_);
            cache_ = std::move(cache);
        }
        return *cache_;
    }

private:
    template <class T, class Step>
    static void guarded(std::span<Result<T>> out, Step step) noexcept {
        try {
            step();
        } catch (const std::exception& thrown) {  // out of memory, or no thread for a name lookup
            for (auto& one : out)
                one = Error(ErrorKind::maybe_applied, "not enough resources to send a request to Redis", thrown.what());
        }
    }

    Call call_of(const Script& script, std::string_view trace_id, std::vector<std::string> arguments) const {
        Names names = names_of(usage_.prefix, trace_id);
        return {&script, list_of(std::move(names.lock), std::move(names.result)), std::move(arguments)};
    }

    /// Returns the rows whose cached result matched the request hash but could not be decoded.
    std::vector<std::size_t> enter_rows(std::span<const EnterRequest> in, const std::vector<std::size_t>& rows,
                                        std::span<Result<EnterOutcome>> out, Deadline deadline, bool results) {
        std::vector<Call> calls;
        calls.reserve(rows.size());
        for (const std::size_t row : rows)
            calls.push_back(call_of(Scripts::all().enter, in[row].trace_id,
                                    list_of(bytes_of(in[row].owner), lease_of(in[row].lease_millis),
                                            results ? beginning_of(in[row].request_hash) : std::string())));
        auto replies = run_all(*line_, calls, deadline);
        std::vector<std::size_t> unreadable;
        for (std::size_t i = 0; i < rows.size(); ++i) {
            const std::size_t row = rows[i];
            if (!replies[i]) {
                out[row] = std::move(replies[i]).error();
                continue;
            }
            if (replies[i]->kind == Reply::Kind::text) {
                auto result = decode(replies[i]->text, in[row].trace_id);
                if (!result || result->request_hash != in[row].request_hash) {
                    out[row] = strange();
                    unreadable.push_back(row);
                    continue;
                }
                EnterOutcome found;
                found.kind = EnterOutcome::Kind::finished;
                found.result = std::move(result);
                out[row] = std::move(found);
                continue;
            }
            out[row] = granted_or_held(*replies[i]);
        }
        return unreadable;
    }

    static Result<EnterOutcome> granted_or_held(const Reply& reply) {
        const bool wrapped = reply.kind == Reply::Kind::array && reply.elements.size() == 1;
        const Reply& number = wrapped ? reply.elements[0] : reply;
        if (number.kind != Reply::Kind::integer || number.integer < 0) return strange();
        EnterOutcome out;
        out.kind = number.integer == 0 ? EnterOutcome::Kind::granted : EnterOutcome::Kind::held;
        out.remaining_millis = number.integer;
        out.unreadable_result = wrapped;
        return out;
    }

    template <class Make>
    void yes_or_no(std::span<Result<bool>> out, Deadline deadline, Make make) {
        guarded(out, [&] {
            std::vector<Call> calls;
            calls.reserve(out.size());
            for (std::size_t i = 0; i < out.size(); ++i) calls.push_back(make(i));
            auto replies = run_all(*line_, calls, deadline);
            for (std::size_t i = 0; i < out.size(); ++i) {
                if (!replies[i])
                    out[i] = std::move(replies[i]).error();
                else if (replies[i]->kind != Reply::Kind::integer)
                    out[i] = strange();
                else
                    out[i] = replies[i]->integer == 1;
            }
        });
    }

    const std::shared_ptr<Router> line_;
    const Usage usage_;
    const std::string channel_;
    std::unique_ptr<Session> cache_;
    std::optional<CacheReader> reader_;  ///< set in the session that takes no locks
};

}  // namespace

std::vector<Result<Reply>> run_all(Router& line, std::span<const Call> calls, Deadline deadline) {
    std::vector<Result<Reply>> replies(calls.size(), Error(ErrorKind::internal, "not set"));
    line.run(calls, replies, deadline);
    return replies;
}

std::unique_ptr<GateSession> make_session(std::unique_ptr<Router> line, Usage usage) {
    return std::make_unique<Session>(std::move(line), std::move(usage));
}

}  // namespace nebis::redis
