// SPDX-License-Identifier: Apache-2.0
#include "outcomes/receipts.hpp"

#include "base/ascii.hpp"
#include "headers.hpp"
#include "outcomes/replay.hpp"

namespace nebis::gateway {
namespace {

constexpr std::chrono::seconds receipt_timeout(3), table_lifetime(60);
constexpr std::chrono::milliseconds table_retry_pause(500);

/// Never a client's `Host`, with which it could choose the table for all others.
std::string first_literal_host(const Route& route) {
    const auto found = std::ranges::find_if(route.hosts, [](const std::string& one) { return !one.starts_with('*'); });
    return found == route.hosts.end() ? std::string() : *found;
}

/// A server such as gunicorn with SCRIPT_NAME refuses every path outside the one at which it is mounted. That one can
/// only be a literal prefix of all paths of the route.
std::vector<std::string> bases_of(const std::vector<std::string>& paths) {
    constexpr std::size_t max_bases = 4;
    std::vector<std::string> bases{""};
    const std::string& first = paths.front();
    for (std::size_t end = first.find('/', 1); end != std::string::npos && bases.size() < max_bases;
         end = first.find('/', end + 1)) {
        std::string base = first.substr(0, end);
        const auto is_below = [&](const std::string& path) { return path.starts_with(base + "/"); };
        const bool is_literal = base::is_printable(base) && base.find_first_of("*{ ") == std::string::npos;
        if (!is_literal || !std::ranges::all_of(paths, is_below)) break;
        bases.push_back(std::move(base));
    }
    return bases;
}

/// A 5xx that has committed is final. So is a response of which the status rules would see only a part.
void mark_if_final(Response& committed) {
    if (committed.status < 500 && !committed.tombstone) return;
    if (http::stated_outcome(committed.headers) == Certainty::unknown) return;
    std::erase_if(committed.headers, [](const Header& one) { return http::same_name(one.name, http::outcome_header); });
    committed.headers.push_back({std::string(http::outcome_header), "final"});
}

}  // namespace

Receipts::Receipts(const Route& route, const std::vector<std::string>& paths, std::string secret)
    : secret_(std::move(secret)),
      host_(first_literal_host(route)),
      upstream_(route.upstream),
      presentation_(route.presentation),
      replays_cookies_(route.replays_cookies),
      possible_bases_(bases_of(paths)) {}

Result<void> Receipts::ask(const Instance* instance, std::string_view action, std::string_view id, Time deadline,
                           const Accept& accept) const {
    const char* const method = action == "table" ? "GET" : "POST";
    const std::size_t usual = base_;
    Result<void> first_failure;
    for (std::size_t turn = 0; turn < possible_bases_.size(); ++turn) {
        const std::size_t base = (usual + turn) % possible_bases_.size();
        const Inquiry inquiry{method, possible_bases_[base] + receipt::path_of(action), host_,
                              receipt::signed_headers(secret_, action, method, id, {})};
        bool has_response = false, has_middleware = false;
        const auto note_and_accept = [&](const Response& response) {
            has_response = true;
            has_middleware = has_middleware || http::find_header(response.headers, receipt::acknowledgement_header);
            return accept(response);
        };
        Result<void> asked;
        if (!instance)
            asked = ask_upstream(*upstream_, inquiry, deadline, note_and_accept);
        else if (const auto response = ask_instance(*upstream_, *instance, inquiry, deadline))
            asked = note_and_accept(*response);
        else
            asked = response.error();
        if (has_middleware) {
            base_ = base;
            return asked;
        }
        if (turn == 0) first_failure = std::move(asked);
        if (!has_response) break;
    }
    return first_failure;
}

bool Receipts::claim_table_question() {
    const Time now = Clock::now();
    const std::lock_guard lock(mutex_);
    if (now < ask_at_ || now < asking_until_) return false;
    asking_until_ = now + receipt_timeout;
    return true;
}

void Receipts::ask_for_table() noexcept {
    std::optional<receipt::Table> table;
    bool keeps_table = true;  // a service that is only busy or down still has it
    const auto accept = [&](const Response& response) -> Result<void> {
        auto answer = receipt::read_table(response);
        if (!answer) return answer.error();
        table = *std::move(answer);
        return {};
    };
    try {
        const auto asked = ask(nullptr, "table", {}, Clock::now() + receipt_timeout, accept);
        keeps_table = !asked && receipt::finding_of(asked.error()) == receipt::Finding::unanswered;
        if (!asked) report(asked.error());
        if (table && !table->reports_writes)
            on_failure(Error(ErrorKind::misconfigured, "the middleware does not say whether a handler has written",
                             "so a 401 or 429 is replayed", "upgrade it"));
    } catch (const std::exception&) {  // no descriptor or memory is left; a later request asks again
    }
    const Time now = Clock::now();
    const std::lock_guard lock(mutex_);
    asking_until_ = {};
    ask_at_ = table ? now + table_lifetime : now + table_retry_pause;
    if (keeps_table) return;
    table_ = std::move(table);
    answered_at_ = now;
}

bool Receipts::awaits_table() const {
    const std::lock_guard lock(mutex_);
    return !table_ && Clock::now() < asking_until_;
}

void Receipts::forget_table() {
    const std::lock_guard lock(mutex_);
    table_.reset();
    ask_at_ = {};
}

Result<receipt::Table> Receipts::table_of(const Instance& instance) const {
    Result<receipt::Table> table = receipt::Table();
    const auto asked = ask(&instance, "table", {}, Clock::now() + receipt_timeout, [&](const Response& response) {
        table = receipt::read_table(response);
        return table ? Result<void>() : table.error();
    });
    if (!asked) return asked.error();
    return table;
}

std::string Receipts::new_id() const {
    std::unique_lock lock(mutex_);
    if (!table_) return std::string(unsent);
    receipt::Table now = *table_;
    now.time += std::chrono::floor<std::chrono::seconds>(Clock::now() - answered_at_).count();
    lock.unlock();
    std::string id = receipt::new_id(now);
    return id.empty() ? std::string(unsent) : std::move(id);
}

Inquiry Receipts::run_request(const Head& request, std::string_view id) const {
    std::string base = possible_bases_[base_];
    if (!request.path.starts_with(base + "/")) base.clear();
    return {std::string(request.method),
            base + receipt::path_of("run"),
            {},
            receipt::signed_headers(secret_, "run", request.method, id, request.path.substr(base.size())) +
                receipt::omission_headers(replays_cookies_)};
}

Certainty Receipts::certainty_of(Response& response) const {
    http::Reply reply{response.status, std::move(response.body), std::move(response.headers)};
    const Certainty certainty = presentation_->certainty(reply);
    response.body = std::move(reply.body);
    response.headers = std::move(reply.headers);
    return certainty;
}

void Receipts::apply_write_rule(Response& response, bool has_committed) const {
    const bool may_have_written = !receipt::take_denial_of_writes(response) && has_committed;
    // The committed receipt is the evidence that a time-out lacks. Without one, closing the attempt decides.
    const bool is_time_out = response.status == 408 && certainty_of(response) == Certainty::unknown;
    if (is_time_out && has_committed && !http::stated_outcome(response.headers))
        response.headers.push_back({std::string(http::outcome_header), may_have_written ? "final" : "not-executed"});
    if (!may_have_written || http::stated_outcome(response.headers)) return;
    if (certainty_of(response) == Certainty::not_executed || !redirect_digest(response).empty())
        response.headers.push_back({std::string(http::outcome_header), "final"});
}

receipt::Closing Receipts::close(std::string_view id, Time deadline) {
    receipt::Closing closing;
    const auto accept = [&](const Response& response) -> Result<void> {
        auto answer = receipt::read_closing(response, id);
        if (!answer) return answer.error();
        closing = *std::move(answer);
        return {};
    };
    deadline = std::min(deadline, Clock::now() + receipt_timeout);
    const auto asked = ask(nullptr, "close", id, deadline, accept);
    if (!asked) closing.finding = receipt::finding_of(asked.error());
    if (closing.finding <= receipt::Finding::running)
        ++counts_.at(static_cast<std::size_t>(closing.finding));
    else
        report(asked ? receipt::error_for(closing.finding) : asked.error());
    if (closing.finding != receipt::Finding::committed) return closing;
    mark_if_final(closing.response);
    apply_write_rule(closing.response, true);
    return closing;
}

void Receipts::report(const Error& error) {
    ++counts_.at(static_cast<std::size_t>(receipt::finding_of(error)));
    on_failure(error);
}

Resolution Receipts::decide(const Record& record, std::span<const Header> forwarded, Deadline deadline) {
    using Kind = Resolution::Kind;
    const std::string_view id = identify::forwarded_value(forwarded, identify::forwarded_receipt);
    if (!is_token(id) || record.outcome_ref == identify::outside_receipt) return {};
    if (id == unsent) return {Kind::did_not_happen, {}};
    receipt::Closing closing = close(id, deadline);
    if (closing.finding == receipt::Finding::closed) return {Kind::did_not_happen, {}};
    if (closing.finding != receipt::Finding::committed) return {};
    const std::string again = redirect_digest(closing.response);
    if (!again.empty() && again == identify::forwarded_value(forwarded, identify::forwarded_target))
        return {Kind::did_not_happen, {}};
    try {
        return {Kind::happened,
                stored_form(http::Exchange(presentation_), std::move(closing.response), replays_cookies_)};
    } catch (const NotExecuted&) {
        return {Kind::did_not_happen, {}};
    } catch (const OutcomeUnknown&) {
        return {};
    }
}

Resolution Receipts::resolve_forwarded(const Record& record, std::span<const Header> forwarded, const Request&,
                                       std::string_view, Deadline deadline) {
    return decide(record, forwarded, deadline);
}

Resolution Receipts::resolve_record(const RecordView& view, Deadline deadline) {
    return decide(view.record, view.forwarded, deadline);
}

}  // namespace nebis::gateway
