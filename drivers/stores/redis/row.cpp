// SPDX-License-Identifier: Apache-2.0
#include "row.hpp"

#include "base/digest.hpp"
#include "names.hpp"
#include "payload/response_format.hpp"
#include "toolkit/key_label.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace nebis::redis::records {
namespace {

constexpr std::uint64_t format = 1;
constexpr std::uint64_t greatest = 9'007'199'253'740'991;  // as in layout.lua
constexpr std::size_t asker_bytes = 125, size_bytes = 4;

/// Reads fields in order. Reading past the end returns fewer bytes and sets `was_short`.
class Reader {
public:
    explicit Reader(std::string_view bytes) : rest_(bytes) {}
    std::string_view bytes(std::size_t size) {
        short_ = short_ || size > rest_.size();
        const auto taken = rest_.substr(0, size);
        rest_.remove_prefix(taken.size());
        return taken;
    }
    std::uint64_t number(std::size_t size) {
        std::uint64_t value = 0;
        for (const char byte : bytes(size)) value = value << 8 | static_cast<unsigned char>(byte);
        return value;
    }
    template <class Array>
    void into(Array& array) {
        std::ranges::copy(bytes(array.size()), reinterpret_cast<char*>(array.data()));
    }
    std::string_view sized() { return bytes(number(size_bytes)); }
    std::string_view rest() const noexcept { return rest_; }
    bool was_short() const noexcept { return short_; }

private:
    std::string_view rest_;
    bool short_ = false;
};

/// This function and the next return the reason why the row is invalid, or null.
const char* read_state(Reader& in, Record& record) {
    if (in.number(1) != format) return "unknown format";
    const auto status = in.number(1);
    if (status > static_cast<std::uint64_t>(RecordStatus::marked)) return "unknown status";
    record.status = static_cast<RecordStatus>(status);
    record.version = in.number(8);
    if (record.version < 1 || record.version > greatest) return "invalid version";
    record.attempts = static_cast<std::uint32_t>(in.number(4));
    if (record.attempts < 1 || record.attempts == std::numeric_limits<std::uint32_t>::max())
        return "invalid number of attempts";
    for (StoreMillis* time :
         {&record.lease_expire_time, &record.expire_time, &record.update_time, &record.create_time}) {
        const auto millis = in.number(8);
        if (millis > greatest) return "invalid time";
        *time = static_cast<StoreMillis>(millis);
    }
    return nullptr;
}

const char* read_request(Reader& in, std::string_view member, Record& record) {
    in.into(record.owner.bytes);
    record.request_hash.scheme = static_cast<std::uint8_t>(in.number(1));
    in.into(record.request_hash.digest);
    const auto whose = in.bytes(member.size());
    const auto request_size = in.number(size_bytes), reference_size = in.number(size_bytes);
    const auto response_size = in.number(size_bytes);
    Reader request(in.bytes(request_size));
    record.operation = request.sized();
    record.instance = request.sized();
    record.trace_id = request.sized();
    record.request_body = request.rest();
    record.outcome_ref = in.bytes(reference_size);
    if (in.was_short() || request.was_short() || in.rest().size() != response_size)
        return "its length does not match its header";
    if (whose != member || member_of(record.trace_id) != member) return "it belongs to another key";
    return nullptr;
}

}  // namespace

Packed& Packed::number(std::uint64_t value, std::size_t size) {
    while (size-- > 0) bytes_.push_back(static_cast<char>(value >> (8 * size)));
    return *this;
}

Packed& Packed::bytes(std::string_view text) {
    bytes_.append(text);
    return *this;
}

std::string begun_row(const BeginRequest& request, std::string_view member) {
    const std::size_t size = 3 * size_bytes + request.operation.size() + request.instance.size() +
                             request.trace_id.size() + request.request_snapshot.size();
    Packed row(asker_bytes + size);
    row.bytes(base::as_text(request.owner.bytes));
    row.number(request.request_hash.scheme, 1).bytes(base::as_text(request.request_hash.digest));
    row.bytes(member).number(size, size_bytes).number(0, size_bytes).number(0, size_bytes);
    row.sized(request.operation).sized(request.instance).sized(request.trace_id).bytes(request.request_snapshot);
    return row.take();
}

std::string whole_row(const Record& record, std::string_view member) {
    const std::string request = Packed(0)
                                    .sized(record.operation)
                                    .sized(record.instance)
                                    .sized(record.trace_id)
                                    .bytes(record.request_body)
                                    .take();
    const std::string response = record.response ? payload::encode_response(*record.response) : std::string();
    Packed row(2 * asker_bytes + request.size() + response.size());
    row.number(format, 1).number(static_cast<std::uint64_t>(record.status), 1);
    row.number(record.version, 8).number(record.attempts, 4);
    for (const StoreMillis time :
         {record.lease_expire_time, record.expire_time, record.update_time, record.create_time})
        row.number(static_cast<std::uint64_t>(time), 8);
    row.bytes(base::as_text(record.owner.bytes));
    row.number(record.request_hash.scheme, 1).bytes(base::as_text(record.request_hash.digest)).bytes(member);
    for (const std::size_t size : {request.size(), record.outcome_ref.size(), response.size()})
        row.number(size, size_bytes);
    return row.bytes(request).bytes(record.outcome_ref).bytes(response).take();
}

Result<Record> read_record(std::string_view row, std::string_view member, StoreMillis now) {
    Reader in(row);
    Record record;
    if (const char* const why = read_state(in, record)) return driver::damaged_digest(member, why);
    if (const char* const why = read_request(in, member, record)) return driver::damaged_digest(member, why);
    if (!in.rest().empty()) {
        auto response = payload::decode_response(in.rest());
        if (!response) return driver::damaged_digest(member, response.error().message());
        record.response = *std::move(response);
    }
    record.now = now;
    return record;
}

}  // namespace nebis::redis::records
