// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/http.hpp"
#include "outcomes/receipt_wire.hpp"
#include "outcomes/route_resolver.hpp"
#include "upstream/inquiry.hpp"

#include <atomic>
#include <mutex>

namespace nebis::gateway {

/// A route's side of the receipt protocol: it makes ids and closes attempts. **Threads**: safe.
class Receipts final : public RouteResolver {
public:
    /// Stands in a claim in place of an id. Such an attempt is never sent.
    static constexpr std::string_view unsent = "none";

    /// `paths` are the route's, as they were written.
    Receipts(const Route& route, const std::vector<std::string>& paths, std::string secret);

    /// Returns true if the caller must have `ask_for_table` called.
    bool claim_table_question();
    /// Blocks.
    void ask_for_table() noexcept;
    /// True while a question is open without whose answer there are no ids.
    bool awaits_table() const;
    /// Stops new attempts until the service has named its table again.
    void forget_table();
    /// Asks one instance, and changes nothing. Blocks.
    Result<receipt::Table> table_of(const Instance& instance) const;

    /// Returns `unsent` while the table is not known.
    std::string new_id() const;
    /// Returns the path and the added headers with which the client's request is sent.
    Inquiry run_request(const Head& request, std::string_view id) const;
    /// Returns what the route's status rules say. The response is unchanged afterwards.
    Certainty certainty_of(Response& response) const;
    /// Keeps a status from freeing the key if the handler may have committed a write.
    void apply_write_rule(Response& response, bool has_committed) const;
    /// The paths below which the service may be mounted. The first is empty.
    const std::vector<std::string>& possible_bases() const noexcept { return possible_bases_; }
    /// Blocks. A committed response that must never free its key says so in `Idempotency-Outcome`.
    receipt::Closing close(std::string_view id, Time deadline = Time::max());

    /// Counts and logs a finding.
    void report(const Error& error);
    std::uint64_t count(receipt::Finding finding) const { return counts_.at(static_cast<std::size_t>(finding)); }

    Resolution resolve_forwarded(const Record& record, std::span<const Header> forwarded, const Request& duplicate,
                                 std::string_view key, Deadline deadline) override;
    Resolution resolve_record(const RecordView& view, Deadline deadline) override;
    const char* evidence() const noexcept override { return identify::decided_by_receipt; }

private:
    using Accept = std::function<Result<void>(const Response&)>;

    /// Asks `instance`, or any if that is null. Tries the other bases while no middleware responds.
    Result<void> ask(const Instance* instance, std::string_view action, std::string_view id, Time deadline,
                     const Accept& accept) const;
    Resolution decide(const Record& record, std::span<const Header> forwarded, Deadline deadline);

    const std::string secret_, host_;
    const std::shared_ptr<const Upstream> upstream_;
    const std::shared_ptr<const http::Presentation> presentation_;
    const bool replays_cookies_;
    const std::vector<std::string> possible_bases_;
    mutable std::atomic<std::size_t> base_ = 0;  ///< the index of the one at which the middleware last responded
    std::array<std::atomic<std::uint64_t>, receipt::finding_words.size()> counts_{};

    mutable std::mutex mutex_;  ///< guards the rest
    std::optional<receipt::Table> table_;
    Time answered_at_, ask_at_;
    Time asking_until_;  ///< a time, so that a question that never started does not block the next
};

}  // namespace nebis::gateway
