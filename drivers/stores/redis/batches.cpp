// SPDX-License-Identifier: Apache-2.0
#include "batches.hpp"

#include "redis_client/errors.hpp"
#include "script_calls.hpp"
#include "script_replies.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace nebis::redis::records {
namespace {

/// The limit for one script call, which blocks Redis while it runs.
constexpr std::size_t most_rows = 128;

Result<BeginOutcome> outcome_of(const Reply& answer, const BeginRequest& request, std::string_view member) {
    return begun(answer, request, member);
}
Result<FinishOutcome> outcome_of(const Reply& answer, const FinishRequest&, std::string_view member) {
    return finished(answer, member);
}

/// Tracks the requests of one kind (begin or finish) until each has an outcome.
template <class Request, class Outcome>
class Rows {
public:
    Rows(const Names& names, std::span<const Request> in, std::span<Result<Outcome>> out)
        : names_(names), in_(in), out_(out) {
        open_.reserve(in.size());
    }

    void add(std::size_t place) {
        std::string member = member_of(in_[place].trace_id);
        open_.push_back({place, names_.bucket_of(member), std::move(member)});
    }
    bool open() const noexcept { return !open_.empty(); }

    void ask(std::vector<Call>& calls, Call (*call_for)(const Names&, std::size_t bucket)) {
        std::ranges::sort(open_, {}, [](const Row& row) { return std::pair(row.bucket, row.place); });
        asked_.clear();
        for (std::size_t at = 0; at < open_.size(); ++at) {
            const Row& row = open_[at];
            if (at == 0 || open_[at - 1].bucket != row.bucket || asked_.back().rows == most_rows) {
                asked_.push_back({calls.size(), 0});
                calls.push_back(call_for(names_, row.bucket));
            }
            add_row(calls.back(), names_, in_[row.place], row.member);
            ++asked_.back().rows;
        }
    }

    void take(const std::vector<Result<Reply>>& replies) {
        std::vector<Row> again;
        auto row = open_.begin();
        for (const auto& [call, rows] : asked_)
            for (std::size_t at = 0; at < rows; ++at, ++row)
                if (!settle(*row, replies[call], at, rows)) again.push_back(std::move(*row));
        // A reply always has room for one row, so no progress means a faulty server. Fail instead of looping.
        if (again.size() == open_.size())
            for (const Row& one : std::exchange(again, {})) out_[one.place] = strange();
        open_ = std::move(again);
    }

private:
    struct Row {
        std::size_t place, bucket;
        std::string member;
    };
    struct Asked {
        std::size_t call, rows;
    };

    /// Sets the row's outcome. Returns false if the reply had no room for it and the request must be sent again.
    bool settle(const Row& row, const Result<Reply>& reply, std::size_t at, std::size_t rows) {
        Result<Outcome>& out = out_[row.place];
        if (!reply) return out = reply.error(), true;
        if (reply->elements.size() != rows + 1) return out = strange(), true;
        const Reply& answer = reply->elements[reply->elements[at].kind == Reply::Kind::integer ? rows : at];
        if (Answer(answer).is_put_off()) return false;
        if (answer.is_error())
            out = error_of(answer, "running a script");
        else
            out = outcome_of(answer, in_[row.place], row.member);
        return true;
    }

    const Names& names_;
    const std::span<const Request> in_;
    const std::span<Result<Outcome>> out_;
    std::vector<Row> open_;
    std::vector<Asked> asked_;
};

}  // namespace

void write_batch(Asking& asking, const Names& names, std::span<const FinishRequest> finishes,
                 std::span<Result<FinishOutcome>> finished, std::span<const BeginRequest> begins,
                 std::span<Result<BeginOutcome>> begun, Deadline deadline) {
    Rows ending(names, finishes, finished);
    Rows beginning(names, begins, begun);
    for (std::size_t i = 0; i < finishes.size(); ++i) ending.add(i);
    // A finish must run before a begin of the same key, so that begin goes in a later pipeline. Within one pipeline,
    // Redis may refuse (NOSCRIPT) or redirect (MOVED) a script and still run the following ones.
    std::vector<std::size_t> later;
    for (std::size_t i = 0; i < begins.size(); ++i) {
        if (std::ranges::binary_search(finishes, begins[i].trace_id, {}, &FinishRequest::trace_id))
            later.push_back(i);
        else
            beginning.add(i);
    }
    while (ending.open() || beginning.open()) {
        std::vector<Call> calls;
        ending.ask(calls, finish_call);
        beginning.ask(calls, begin_call);
        const auto replies = asking.run(calls, deadline);
        ending.take(replies);
        beginning.take(replies);
        for (const std::size_t i : std::exchange(later, {})) beginning.add(i);
    }
}

}  // namespace nebis::redis::records
