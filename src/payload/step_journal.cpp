// SPDX-License-Identifier: Apache-2.0
#include "payload/step_journal.hpp"

#include "payload/item_list.hpp"
#include "payload/record_details.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::payload {
namespace {

constexpr std::string_view journal_tag = "nebis-journal-1:";
constexpr int journal_status = 102;
constexpr std::string_view only_own_effect = "effect";
constexpr std::string_view own_effect_and_undoing = "effect,undoing";

/// The state, the kind, the difference, `may_be_skipped` and `wrote_nothing`, each as one of these characters.
/// Since release 0.6.0, three more follow: `returned`, `follows_failed_undo` and `is_refused_undo`.
constexpr std::array<std::string_view, 5> entry_letters{"sdrfg", "0123", "-sa", "01", "01"};

std::string encode_entry(const JournalEntry& entry) {
    const std::string letters{
        static_cast<char>(entry.state),        entry_letters[1][static_cast<std::size_t>(entry.kind)],
        static_cast<char>(entry.difference),   entry.may_be_skipped ? '1' : '0',
        entry.wrote_nothing ? '1' : '0',       static_cast<char>(entry.returned),
        entry.follows_failed_undo ? '1' : '0', entry.is_refused_undo ? '1' : '0'};
    std::string list = item_list({letters, entry.name, entry.item, entry.arguments});
    if (entry.state != JournalEntry::State::failed_for_good) return list;
    return list + item_list({std::to_string(entry.failure.status), header_list(entry.failure.headers),
                             entry.failure.body, Codec<Items>::encode(entry.failure_types)});
}

std::optional<JournalEntry> decode_entry(std::string_view bytes) {
    ItemReader list(bytes);
    const std::string_view letters = list.next();
    for (std::size_t i = 0; i < entry_letters.size(); ++i)
        if (i == letters.size() || entry_letters[i].find(letters[i]) == std::string_view::npos) return std::nullopt;
    JournalEntry entry{.name = std::string(list.next()),
                       .item = std::string(list.next()),
                       .kind = static_cast<StepKind>(letters[1] - '0'),
                       .state = static_cast<JournalEntry::State>(letters[0]),
                       .difference = static_cast<JournalEntry::Difference>(letters[2]),
                       .may_be_skipped = letters[3] == '1',
                       .wrote_nothing = letters[4] == '1',
                       .arguments = std::string(list.next())};
    if (const std::string_view more = letters.substr(entry_letters.size()); more.size() >= 3) {
        if (more[0] == 'r' || more[0] == 'e') entry.returned = static_cast<protocol::Returned>(more[0]);
        entry.follows_failed_undo = more[1] == '1';
        entry.is_refused_undo = more[2] == '1';
    }
    if (entry.state == JournalEntry::State::failed_for_good) {
        entry.failure = {list.number<int>(), list.headers(), std::string(list.next())};
        entry.failure_types = list.items();
    }
    return list.ok() ? std::optional(std::move(entry)) : std::nullopt;
}

}  // namespace

bool StepJournal::accept_difference() {
    if (stop_reason.empty() && !own_effect) return false;
    bool accepted = !std::exchange(complete, true);
    accepted = std::exchange(own_effect, false) || accepted;
    for (JournalEntry& entry : entries) {
        const auto difference = std::exchange(entry.difference, JournalEntry::Difference::none);
        if (difference == JournalEntry::Difference::skipped) entry.may_be_skipped = true;
        if (difference == JournalEntry::Difference::arguments) entry.arguments.clear();
        accepted = accepted || difference != JournalEntry::Difference::none;
    }
    if (accepted) stop_reason.clear();
    return accepted;
}

bool has_mark(const Response& response, std::string_view header) noexcept {
    return std::ranges::contains(response.headers, header, &Header::name);
}

void set_mark(Response& response, std::string_view header) {
    if (!has_mark(response, header)) response.headers.push_back({std::string(header), "true"});
}

void remove_mark(Response& response, std::string_view header) noexcept {
    std::erase_if(response.headers, [&](const Header& one) { return one.name == header; });
}

protocol::Returned returned_by(const Response& value) noexcept {
    if (value.status >= 500) return protocol::Returned::error;
    const bool is_marked = has_mark(value, returned_failure_header);
    return value.status >= 400 || is_marked ? protocol::Returned::refusal : protocol::Returned::success;
}

std::string encode_journal(const StepJournal& journal) {
    std::string entries;
    for (const JournalEntry& entry : journal.entries)
        if (entry.state != JournalEntry::State::not_started) detail::append_item(entries, encode_entry(entry));
    const bool never_resumes = journal.undoing || journal.own_effect;
    std::string bytes = std::string(journal_tag) +
                        item_list({std::to_string(journal.attempt), journal.complete ? "1" : "0",
                                   never_resumes ? "1" : "0", Codec<Items>::encode(journal.first_names),
                                   journal.stop_reason, std::string(), entries, std::to_string(journal.listed_by)});
    if (journal.own_effect) detail::append_item(bytes, journal.undoing ? own_effect_and_undoing : only_own_effect);
    return bytes;
}

std::optional<StepJournal> decode_journal(std::string_view bytes) {
    if (!bytes.starts_with(journal_tag)) return std::nullopt;
    ItemReader list(bytes.substr(journal_tag.size()));
    StepJournal journal{.attempt = list.number<std::uint32_t>(),
                        .complete = list.next() == "1",
                        .undoing = list.next() == "1",
                        .first_names = list.items(),
                        .stop_reason = std::string(list.next())};
    list.next();  // unused; older records have an exception's type here
    for (ItemReader entries(list.next()); entries.has_more();) {
        auto entry = decode_entry(entries.next());
        if (!entry) return std::nullopt;
        journal.entries.push_back(*std::move(entry));
    }
    if (list.has_more()) journal.listed_by = list.number<std::uint64_t>();
    const std::string_view effect = list.has_more() ? list.next() : std::string_view();
    journal.own_effect = effect == only_own_effect || effect == own_effect_and_undoing;
    if (effect == only_own_effect) journal.undoing = false;
    return list.ok() ? std::optional(std::move(journal)) : std::nullopt;
}

Response journal_response(const StepJournal& journal) { return {journal_status, {}, encode_journal(journal)}; }

bool is_journal(const Response& response) noexcept {
    return response.status == journal_status && response.body.starts_with(journal_tag);
}

StepJournal read_journal(const Record& record) {
    const StoredSteps steps = read_details(record).steps;
    StepJournal missing{.complete = false, .first_names = steps.names};
    if (!steps.journal_bytes || is_final(record.status)) return missing;
    if (record.response) return decode_journal(record.response->body).value_or(missing);
    if (*steps.journal_bytes == 0) return {.first_names = steps.names};
    StepJournal carried = decode_journal(split_snapshot(record, steps).journal).value_or(missing);
    if (carried.attempt == record.attempts) return carried;
    // The claim has replaced a later attempt than the one whose journal it carries.
    carried.complete = false;
    for (JournalEntry& entry : carried.entries)
        if (entry.state == JournalEntry::State::failed) entry.state = JournalEntry::State::started;
    return carried;
}

}  // namespace nebis::payload
