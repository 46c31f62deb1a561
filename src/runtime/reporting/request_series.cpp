// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/request_series.hpp"

#include "base/big_endian.hpp"
#include "base/digest.hpp"
#include "base/number.hpp"
#include "identify/senders/sender.hpp"
#include "identify/visitor.hpp"
#include "protocol/change_counter.hpp"

#include <algorithm>
#include <string>

namespace nebis::runtime {
namespace {

/// One note for each caller: {"series":12,"request":"<digest of the trace id>"}.
constexpr std::string_view latest_request_topic = "latest";
constexpr std::string_view series_prefix = R"({"series":)";

std::string short_digest(std::string_view text) { return base::to_hex(base::sha256(text)).substr(0, 32); }

/// The user if one is known, otherwise the session or the address. A named series counts as another caller.
std::string caller_digest(const Request& request) {
    const identify::Sender* const sender = request.sender.get();
    const std::string& principal = sender != nullptr && sender->principal ? *sender->principal : request.principal;
    std::string framed;
    base::append_framed(framed, sender != nullptr && sender->tenant ? *sender->tenant : request.tenant);
    base::append_framed(framed, principal);
    if (principal.empty() && sender != nullptr) {
        const std::string_view client = identify::starter_header(request, identify::client_address_header);
        const std::string_view address = client.empty() ? std::string_view(sender->address) : client;
        const std::string_view session = sender->session.empty() ? sender->empty_session : sender->session;
        base::append_framed(framed, session.empty() ? address : session);
    }
    if (const std::string_view series = identify::starter_header(request, identify::series_header); !series.empty())
        base::append_framed(framed, "series " + std::string(series));
    return short_digest(framed);
}

/// A note lasts for an hour or more, so a new one starts above every number of the one that has expired.
std::uint64_t first_series_of_this_hour() {
    constexpr StoreMillis hour = 3'600'000;
    return static_cast<std::uint64_t>(wall_clock() / hour) << 32U;
}

std::optional<std::uint64_t> series_in(std::string_view text) {
    if (!text.starts_with(series_prefix)) return std::nullopt;
    text.remove_prefix(series_prefix.size());
    return base::parse_number<std::uint64_t>(text.substr(0, text.find(',')));
}

Result<std::string> count_change(AdminSession& session, const protocol::CountedNote& counted, Deadline deadline) {
    if (auto* const counter = dynamic_cast<protocol::ChangeCounter*>(&session); counter && counter->counts_changes())
        return counter->count_change(counted, deadline);
    Note note = counted.first;
    auto found = session.notes(note.topic, note.name, note.name, 1, deadline);
    if (!found) return std::move(found).error();
    if (const auto series = found->empty() ? std::nullopt : series_in(found->front().text)) {
        if (found->front().text.ends_with(counted.suffix)) return std::move(found->front().text);
        note.text = counted.prefix + std::to_string(*series + 1) + counted.suffix;
    }
    if (auto written = session.put_notes({&note, 1}, deadline); !written) return std::move(written).error();
    return std::move(note.text);
}

}  // namespace

Result<std::uint64_t> note_latest_request(const NoteStore& notes, const Request& request, std::string_view trace_id,
                                          std::chrono::milliseconds keep, Deadline deadline) {
    const std::string prefix(series_prefix), suffix = R"(,"request":")" + short_digest(trace_id) + R"("})";
    const std::uint64_t first_series = first_series_of_this_hour() + 1;
    const protocol::CountedNote note{
        .first = {.topic = notes.stored_topic(latest_request_topic),
                  .name = caller_digest(request),
                  .text = prefix + std::to_string(first_series) + suffix,
                  .keep_millis = std::max<std::chrono::milliseconds>(keep, std::chrono::hours(1)).count()},
        .prefix = prefix,
        .suffix = suffix};
    const auto text = notes.client().run(
        [&](AdminSession& session, Deadline until) { return count_change(session, note, until); }, deadline);
    if (!text) return text.error();
    return series_in(*text).value_or(first_series);
}

}  // namespace nebis::runtime
