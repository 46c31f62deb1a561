// SPDX-License-Identifier: Apache-2.0
#include "record_document.hpp"

#include "base/ascii.hpp"
#include "base/owner_id.hpp"
#include "nebis/response_format.hpp"
#include "toolkit/key_label.hpp"

#include <algorithm>
#include <utility>

namespace nebis::elasticsearch {
namespace {

/// A body has two fields, so that a list can fetch only its start.
void add_body(JsonObject& fields, const std::string& name, std::string_view bytes) {
    const std::string_view start = bytes.substr(0, response_format::listed_bytes);
    fields.raw(name, json_bytes(start)).raw(name + "_rest", json_bytes(bytes.substr(start.size())));
}

/// `from` is a Record or a BeginRequest.
JsonObject attempt_fields(const auto& from) {
    JsonObject fields;
    fields.text("trace_id", hex_of(from.trace_id)).text("operation", from.operation).text("instance", from.instance);
    fields.number("status", static_cast<int>(from.status)).text("owner", base::to_hex(from.owner.bytes));
    fields.number("hash_scheme", from.request_hash.scheme).text("request_hash", base::to_hex(from.request_hash.digest));
    return fields;
}

/// Reads fields, and remembers one that is invalid.
struct FieldReader {
    const Json& document;
    std::string invalid = {};

    template <class Number>
    void number(const char* name, Number& into) {
        const auto* const found = member(document, name).if_int64();
        if (found && std::in_range<Number>(*found))
            into = static_cast<Number>(*found);
        else
            invalid = name;
    }
    std::string hex(const char* name) {
        const auto bytes = bytes_of_hex(text_at(document, name));
        if (!bytes || !member(document, name).is_string()) invalid = name;
        return bytes.value_or("");
    }
    void hex(const char* name, std::span<unsigned char> into) {
        const std::string bytes = hex(name);
        if (bytes.size() == into.size())
            std::ranges::copy(bytes, into.begin());
        else
            invalid = name;
    }
    std::string base64(const char* name) {
        std::string bytes;
        if (!base::from_base64url(text_at(document, name), bytes)) invalid = name;
        return bytes;
    }
};

}  // namespace

std::string document_id(std::string_view trace_id) { return base::to_hex(base::sha256(trace_id)); }

std::string random_id() { return base::to_base64url(base::as_text(base::new_owner_id().bytes)); }

std::string hex_of(std::string_view bytes) {
    return base::to_hex({reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()});
}

std::optional<std::string> bytes_of_hex(std::string_view hex) {
    if (hex.size() % 2 != 0) return std::nullopt;
    std::string bytes;
    for (std::size_t i = 0; i < hex.size(); i += 2) {
        const int high = base::hex_value(hex[i]), low = base::hex_value(hex[i + 1]);
        if (high < 0 || low < 0) return std::nullopt;
        bytes += static_cast<char>(high * 16 + low);
    }
    return bytes;
}

void add_request_body(JsonObject& fields, std::string_view body) { add_body(fields, "request", body); }

void add_response(JsonObject& fields, const Response* response) {
    add_body(fields, "response", response ? response_format::encode(*response) : std::string());
}

JsonObject claim_fields(const BeginRequest& request) {
    JsonObject fields = attempt_fields(request);
    fields.number("attempts", 1);
    if (!request.request_snapshot.empty()) add_request_body(fields, request.request_snapshot);
    return fields;
}

JsonObject record_fields(const Record& record) {
    JsonObject fields = attempt_fields(record);
    fields.number("version", record.version).number("attempts", record.attempts);
    fields.number("lease_expire_time", record.lease_expire_time).number("expire_time", record.expire_time);
    fields.number("create_time", record.create_time).number("update_time", record.update_time);
    fields.raw("outcome_ref", json_bytes(record.outcome_ref));
    add_request_body(fields, record.request_body);
    add_response(fields, record.response ? &*record.response : nullptr);
    return fields;
}

JsonObject seen_fields(const Record& record) {
    return JsonObject()
        .number("version", record.version)
        .number("status", static_cast<int>(record.status))
        .number("update_time", record.update_time);
}

const char* source_with(Bodies bodies) {
    switch (bodies) {
        case Bodies::none: return R"({"excludes":["request","request_rest","response","response_rest"]})";
        case Bodies::start: return R"({"excludes":["request_rest","response_rest"]})";
        case Bodies::whole: break;
    }
    return "true";
}

Result<Record> read_record(const Json& document, Bodies bodies) {
    FieldReader read{document};
    Record record;
    record.trace_id = read.hex("trace_id");
    record.operation = text_at(document, "operation");
    record.instance = text_at(document, "instance");
    std::uint8_t status = 0;
    read.number("status", status);
    record.status = static_cast<RecordStatus>(status);
    if (record.status > RecordStatus::marked) read.invalid = "status";
    read.number("version", record.version);
    read.hex("owner", record.owner.bytes);
    read.number("attempts", record.attempts);
    read.number("hash_scheme", record.request_hash.scheme);
    read.hex("request_hash", record.request_hash.digest);
    read.number("lease_expire_time", record.lease_expire_time);
    read.number("expire_time", record.expire_time);
    read.number("create_time", record.create_time);
    read.number("update_time", record.update_time);
    record.now = number_at(document, "now");
    record.outcome_ref = read.base64("outcome_ref");
    record.request_body = read.base64("request") + read.base64("request_rest");
    const std::string blob = read.base64("response") + read.base64("response_rest");
    if (!read.invalid.empty()) return driver::damaged(record.trace_id, "its field " + read.invalid + " is invalid");
    if (bodies == Bodies::start) {
        record.response = response_format::decode_head(blob);
    } else if (!blob.empty()) {
        auto response = response_format::decode(blob);
        if (!response) return driver::damaged(record.trace_id, "its response cannot be read");
        record.response = *std::move(response);
    }
    return record;
}

}  // namespace nebis::elasticsearch
