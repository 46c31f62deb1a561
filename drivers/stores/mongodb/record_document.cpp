// SPDX-License-Identifier: Apache-2.0
#include "record_document.hpp"

#include "base/owner_id.hpp"
#include "nebis/response_format.hpp"

#include <algorithm>

namespace nebis::mongodb {
namespace {

Binary binary_of(std::span<const unsigned char> bytes) {
    return {{reinterpret_cast<const char*>(bytes.data()), bytes.size()}};
}

Doc stamped(std::string_view trace_id) {
    return {{"_id", ByteText{trace_id}}, {"stamp", binary_of(base::new_owner_id().bytes)}};
}

/// The server cannot shorten a binary value, so the part that lists need has a field of its own.
void add_body(Doc& document, const char* head, const char* rest, std::string_view body) {
    constexpr std::size_t cut = response_format::listed_bytes;
    if (!body.empty()) document.add(head, Binary{body.substr(0, cut)});
    if (body.size() > cut) document.add(rest, Binary{body.substr(cut)});
}

/// Reads required fields, and remembers one that is missing or invalid.
struct RequiredFields {
    View document;
    const char* invalid = nullptr;

    std::int64_t number(const char* key, std::int64_t max = std::int64_t{1} << 62) {
        const bson_type_t type = document.type(key);
        const std::int64_t value = document.number(key);
        if ((type != BSON_TYPE_INT32 && type != BSON_TYPE_INT64 && type != BSON_TYPE_DATE_TIME) || value < 0 ||
            value > max)
            invalid = key;
        return value;
    }
    void bytes(const char* key, std::span<unsigned char> into) {
        if (const std::string_view value = document.text(key); value.size() == into.size())
            std::ranges::copy(value, into.begin());
        else
            invalid = key;
    }
};

}  // namespace

Doc encode_record(const Record& record) {
    Doc document = stamped(record.trace_id);
    document.add("status", code_of(record.status));
    document.add("version", int64(record.version));
    document.add("owner", binary_of(record.owner.bytes));
    document.add("attempts", int64(record.attempts));
    document.add("hash_scheme", int64(record.request_hash.scheme));
    document.add("request_hash", binary_of(record.request_hash.digest));
    document.add("lease_expire_time", Date{record.lease_expire_time});
    document.add("expire_time", Date{record.expire_time});
    document.add("create_time", Date{record.create_time});
    document.add("update_time", Date{record.update_time});
    document.add("operation", ByteText{record.operation});
    document.add("instance", ByteText{record.instance});
    if (!record.outcome_ref.empty()) document.add("outcome_ref", ByteText{record.outcome_ref});
    add_body(document, "request", "request_rest", record.request_body);
    if (record.response) add_body(document, "response", "response_rest", response_format::encode(*record.response));
    return document;
}

Doc encode_tombstone(std::string_view trace_id, StoreMillis remove_at) {
    Doc document = stamped(trace_id);
    document.add("remove_at", Date{remove_at});
    return document;
}

Result<Record> decode_record(View document, StoreMillis now, Bodies bodies) {
    RequiredFields required{document, document.type("stamp") == BSON_TYPE_BINARY ? nullptr : "stamp"};
    Record record;
    record.trace_id = document.byte_text("_id");
    record.status = static_cast<RecordStatus>(required.number("status", code_of(RecordStatus::marked)));
    record.version = static_cast<std::uint64_t>(required.number("version"));
    required.bytes("owner", record.owner.bytes);
    record.attempts = static_cast<std::uint32_t>(required.number("attempts", UINT32_MAX));
    record.request_hash.scheme = static_cast<std::uint8_t>(required.number("hash_scheme", UINT8_MAX));
    required.bytes("request_hash", record.request_hash.digest);
    record.lease_expire_time = required.number("lease_expire_time");
    record.expire_time = required.number("expire_time");
    record.create_time = required.number("create_time");
    record.update_time = required.number("update_time");
    record.operation = document.byte_text("operation");
    record.instance = document.byte_text("instance");
    record.outcome_ref = document.byte_text("outcome_ref");
    record.now = now;
    if (required.invalid)
        return Error(ErrorKind::corrupt, "a record in MongoDB is damaged",
                     std::string("its field '") + required.invalid + "' is missing or invalid",
                     "restore the document, or delete it if its request may run again")
            .with_code("mongodb-corrupt");
    if (bodies == Bodies::none) return record;

    record.request_body.append(document.text("request")).append(document.text("request_rest"));
    if (!document.has("response")) return record;
    if (bodies == Bodies::heads) {
        record.response = response_format::decode_head(document.text("response"));
        return record;
    }
    auto response =
        response_format::decode(std::string(document.text("response")).append(document.text("response_rest")));
    if (!response) return response.error();
    record.response = *std::move(response);
    return record;
}

std::vector<Record> decode_records(std::span<const Doc> documents, StoreMillis now, Bodies bodies) {
    std::vector<Record> records;
    for (const Doc& document : documents)
        if (auto record = decode_record(document.view(), now, bodies)) records.push_back(*std::move(record));
    return records;
}

Doc fields_for(Bodies bodies) {
    if (bodies == Bodies::whole) return {};
    Doc fields{{"request_rest", false}, {"response_rest", false}};
    if (bodies == Bodies::none)
        for (const char* head : {"request", "response"}) fields.add(head, false);
    return fields;
}

Doc unchanged(const Record& seen) {
    return {{"_id", ByteText{seen.trace_id}},
            {"version", int64(seen.version)},
            {"status", code_of(seen.status)},
            {"update_time", Date{seen.update_time}}};
}

}  // namespace nebis::mongodb
