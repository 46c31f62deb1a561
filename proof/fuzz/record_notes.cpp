// SPDX-License-Identifier: Apache-2.0
// Each input is read as a record's details, a journal of steps, a saved request and a note about a parked message, and
// is written as their values.
#include "admin/consumers/parked_notes.hpp"
#include "base/json_writer.hpp"
#include "claim.hpp"
#include "payload/record_details.hpp"
#include "payload/saved_request.hpp"
#include "payload/step_journal.hpp"

#include <cstdint>
#include <string>

using namespace nebis;

namespace {

Record record_with(std::string line) {
    Record record;
    payload::bind_details(line, record.request_hash);
    record.request_body = std::move(line);
    return record;
}

void read_details(const std::string& text) {
    Record record = record_with(payload::start_details() + text);
    (void)payload::read_journal(record);
    const payload::RecordDetails details = payload::take_details(record);
    claim(details.fields.size() <= payload::max_fields, "the number of fields is limited");
    for (const Header& field : details.fields) claim(payload::is_field_name(field.name), "a field has a valid name");
}

void write_details(const std::string& text) {
    std::string line = payload::start_details();
    payload::append_detail(line, "path", text);
    payload::append_field(line, "order", text);
    Record record = record_with(line + '\n' + text);
    const payload::RecordDetails details = payload::take_details(record);
    claim(details.path == text && record.request_body == text, "a value and the body are read back");
    claim(details.fields.size() <= 1 && details.caller.empty() && details.key.empty() && !details.caller_is_secret,
          "a value cannot add a detail");
}

void read_and_write_journal(const std::string& text) {
    if (const auto journal = payload::decode_journal(text)) {
        const std::string bytes = payload::encode_journal(*journal);
        const auto again = payload::decode_journal(bytes);
        claim(again && payload::encode_journal(*again) == bytes, "a journal is read back");
    }
    const payload::JournalEntry entry{.name = "ship",
                                      .item = text,
                                      .state = payload::JournalEntry::State::failed_for_good,
                                      .failure = {422, {}, text}};
    const auto read = payload::decode_journal(payload::encode_journal({.entries = {entry}}));
    claim(read && read->entries.size() == 1, "an item or a failure cannot add an entry");
    claim(read->entries[0].item == text && read->entries[0].failure.body == text, "an entry is read back");
}

void read_and_write_saved_request(const std::string& text) {
    payload::SavedRequest saved = payload::decode_saved_request(text).value_or(payload::SavedRequest{});
    saved.request.body = text;
    const auto read = payload::decode_saved_request(payload::encode_saved_request(saved));
    claim(read && read->request.body == text, "a saved body is read back");
    claim(read->request.principal == saved.request.principal, "a body cannot change the caller");
}

void read_and_write_parked(const std::string& text) {
    const admin::ParkedEntry read = admin::read_parked_entry(text);
    claim(admin::read_parked_entry(admin::parked_note(read).text).message.id == read.message.id,
          "an entry keeps its id");
    if (const auto request = admin::read_parked_request(text)) {
        const auto again = admin::read_parked_request(admin::parked_note({}, *request).text);
        claim(again && again->action == request->action, "a request keeps its action");
    }
    const auto entry = admin::read_parked_entry(admin::parked_note({.message = {.id = "1", .detail = text}}).text);
    claim(entry.message.id == "1" && base::valid_text(entry.message.detail) == base::valid_text(text),
          "a failure's text stays text");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string text(reinterpret_cast<const char*>(data), size);
    read_details(text);
    write_details(text);
    read_and_write_journal(text);
    read_and_write_saved_request(text);
    read_and_write_parked(text);
    return 0;
}
