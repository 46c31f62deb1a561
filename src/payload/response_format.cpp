// SPDX-License-Identifier: Apache-2.0
#include "payload/response_format.hpp"

#include "payload/key_ring.hpp"
#include "payload/response_head.hpp"

#include <boost/crc.hpp>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>

// Format 1 (numbers are unsigned LEB128 unless noted):
//   0xE7 1 | flags (1: tombstone) | status, zigzag | header count | (name length, name, value length, value)* | body
//   length, body | CRC-32C of all that, 4 bytes, little endian
// Format 2: a sealed blob of format 1; see key_ring.cpp.
// Format 254: 0xE7 254 | body. Plain SQL can produce this when a table that stored only bodies is adopted. It has no
// checksum, status or headers. It is read as status 200 with JSON, as the original component answered.
namespace nebis::payload {
namespace {

constexpr unsigned char format_magic = 0xE7;
constexpr unsigned char format = 1;
constexpr std::string_view bare_body("\xE7\xFE");  // one flipped bit cannot turn format 1 or 2 into this
constexpr unsigned char tombstone_flag = 1;
constexpr std::size_t checksum_bytes = 4;

#ifdef __x86_64__
/// SSE 4.2 has an instruction for CRC-32C.
[[gnu::target("sse4.2,crc32")]] std::uint32_t checksum_by_instruction(std::string_view bytes) {
    std::uint64_t crc = 0xFFFFFFFF;
    while (bytes.size() >= sizeof crc) {
        std::uint64_t word = 0;
        std::memcpy(&word, bytes.data(), sizeof word);
        crc = __builtin_ia32_crc32di(crc, word);
        bytes.remove_prefix(sizeof word);
    }
    auto rest = static_cast<std::uint32_t>(crc);
    for (const char byte : bytes) rest = __builtin_ia32_crc32qi(rest, static_cast<unsigned char>(byte));
    return ~rest;
}
#endif

std::uint32_t checksum(std::string_view bytes) {
#ifdef __x86_64__
    if (__builtin_cpu_supports("sse4.2")) return checksum_by_instruction(bytes);
#endif
    boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc;
    crc.process_bytes(bytes.data(), bytes.size());
    return crc.checksum();
}

/// Writes into a preallocated buffer without bounds checks. It runs for every record, and most fields are tiny.
class Writer {
public:
    /// The maximum size of an encoded number, in bytes.
    static constexpr std::size_t longest = 10;

    explicit Writer(char* out) noexcept : at_(out) {}

    void byte(std::uint64_t value) noexcept { *at_++ = static_cast<char>(value); }
    void number(std::uint64_t value) noexcept {
        for (; value >= 0x80; value >>= 7) byte(0x80 | (value & 0x7F));
        byte(value);
    }
    void text(std::string_view value) noexcept {
        number(value.size());
        at_ = std::copy(value.begin(), value.end(), at_);
    }
    char* at() const noexcept { return at_; }

private:
    char* at_;
};

class Reader {
public:
    explicit Reader(std::string_view bytes) : rest_(bytes) {}

    bool good() const noexcept { return good_; }
    bool at_end() const noexcept { return rest_.empty(); }

    unsigned char byte() {
        if (rest_.empty()) return fail(), 0;
        const auto value = static_cast<unsigned char>(rest_.front());
        rest_.remove_prefix(1);
        return value;
    }

    std::uint64_t number() {
        std::uint64_t value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            const std::uint64_t next = byte();
            value |= (next & 0x7F) << shift;
            if (next < 0x80) return value;
        }
        return fail(), 0;
    }

    std::int64_t signed_number() {
        const std::uint64_t zigzag = number();
        return static_cast<std::int64_t>((zigzag >> 1) ^ (~(zigzag & 1) + 1));
    }

    std::string text() {
        const std::uint64_t size = number();
        if (!good_ || size > rest_.size()) return fail(), std::string();
        std::string value(rest_.substr(0, size));
        rest_.remove_prefix(size);
        return value;
    }

private:
    void fail() noexcept {
        good_ = false;
        rest_ = {};
    }
    std::string_view rest_;
    bool good_ = true;
};

Error damaged(const char* what) {
    return Error(ErrorKind::corrupt, "a stored response cannot be read", what,
                 "the row was modified outside Nebis or written by a newer version; inspect the record, then purge it")
        .with_code("snapshot-damaged");
}

}  // namespace

std::string encode_response(const Response& response) {
    if (response.status == sealed_status && is_sealed(response.body)) return response.body;
    std::size_t room = 3 + 3 * Writer::longest + response.body.size() + checksum_bytes;
    for (const Header& header : response.headers)
        room += 2 * Writer::longest + header.name.size() + header.value.size();
    std::string out(room, '\0');
    Writer writer(out.data());
    writer.byte(format_magic);
    writer.byte(format);
    writer.byte(response.tombstone ? tombstone_flag : 0);
    const std::int64_t status = response.status;
    writer.number((static_cast<std::uint64_t>(status) << 1) ^ static_cast<std::uint64_t>(status >> 63));
    writer.number(response.headers.size());
    for (const Header& header : response.headers) {
        writer.text(header.name);
        writer.text(header.value);
    }
    writer.text(response.body);
    const std::uint32_t crc = checksum({out.data(), writer.at()});
    for (std::size_t i = 0; i < checksum_bytes; ++i) writer.byte(crc >> (8 * i));
    out.resize(static_cast<std::size_t>(writer.at() - out.data()));
    return out;
}

std::string bare_response(std::string_view body) { return std::string(bare_body).append(body); }

std::optional<Response> decode_response_head(std::string_view head) {
    if (head.starts_with(bare_body)) return Response{200, {}, {}, false};
    if (is_sealed(head)) return Response{sealed_status, {}, std::string(head), false};
    Reader reader(head);
    if (reader.byte() != format_magic || reader.byte() != format) return std::nullopt;
    const bool tombstone = (reader.byte() & tombstone_flag) != 0;
    const std::int64_t status = reader.signed_number();
    if (!reader.good() || status != static_cast<int>(status)) return std::nullopt;
    return Response{static_cast<int>(status), {}, {}, tombstone};
}

Result<Response> decode_response(std::string_view blob) {
    if (blob.starts_with(bare_body))
        return Response{200, {{"Content-Type", "application/json"}}, std::string(blob.substr(bare_body.size())), false};
    if (is_sealed(blob)) return Response{sealed_status, {}, std::string(blob), false};
    if (blob.size() < 3 + checksum_bytes || static_cast<unsigned char>(blob[0]) != format_magic)
        return damaged("not a response snapshot");
    if (static_cast<unsigned char>(blob[1]) != format) return damaged("unsupported format version");
    const std::string_view content = blob.substr(0, blob.size() - checksum_bytes);
    std::uint32_t crc = 0;
    for (std::size_t i = 0; i < checksum_bytes; ++i)
        crc |= static_cast<std::uint32_t>(static_cast<unsigned char>(blob[content.size() + i])) << (8 * i);
    if (crc != checksum(content)) return damaged("checksum differs");

    Reader reader(content.substr(2));
    Response response;
    const unsigned char flags = reader.byte();
    if ((flags & ~tombstone_flag) != 0) return damaged("unknown flags");
    response.tombstone = (flags & tombstone_flag) != 0;
    const std::int64_t status = reader.signed_number();
    if (status < std::numeric_limits<int>::min() || status > std::numeric_limits<int>::max())
        return damaged("status out of range");
    response.status = static_cast<int>(status);
    const std::uint64_t headers = reader.number();
    if (headers > content.size() / 2) return damaged("header count out of range");  // each needs at least two bytes
    response.headers.reserve(headers);
    for (std::uint64_t i = 0; i < headers && reader.good(); ++i) {
        std::string name = reader.text();
        response.headers.push_back({std::move(name), reader.text()});
    }
    response.body = reader.text();
    if (!reader.good() || !reader.at_end()) return damaged("inconsistent lengths");
    return response;
}

}  // namespace nebis::payload
