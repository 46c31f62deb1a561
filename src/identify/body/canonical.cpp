// SPDX-License-Identifier: Apache-2.0
#include "identify/body/canonical.hpp"

#include "base/ascii.hpp"
#include "base/big_endian.hpp"
#include "base/digest.hpp"
#include "base/per_thread.hpp"
#include "identify/body/packed_json.hpp"
#include "identify/request_forms.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

namespace nebis::identify {
namespace {

/// One member of the object being written, with the first bytes of its name as a number that sorts like them.
template <class Prefix>
struct Member {
    Prefix prefix;
    std::uint32_t position;
};

constexpr std::size_t max_kept_members = 64 * 1024;

/// Per-thread buffers, reused to avoid allocations.
struct Scratch {
    std::vector<std::string_view> pieces;  ///< of the query
    std::vector<const Header*> headers;
    std::vector<Member<std::uint64_t>> members;
    std::string number;
};

/// Collects the canonical bytes in a small buffer, so that SHA-256 sees few and large pieces.
class Sink {
public:
    void byte(char c) noexcept {
        if (used_ == sizeof buffer_) flush();
        buffer_[used_++] = c;
    }
    /// Writes a tag and a length-prefixed text. Most output is of this form, so short texts have a fast path.
    void tagged(char tag, std::string_view text) noexcept {
        if (text.size() >= 0x80 || sizeof buffer_ - used_ < 0x80 + 2) {
            byte(tag);
            framed(text);
            return;
        }
        char* out = buffer_ + used_;
        used_ += text.size() + 2;
        out[0] = tag;
        out[1] = static_cast<char>(text.size());
        copy_short(out + 2, text);
    }
    void bytes(std::string_view text) noexcept {
        if (text.size() > sizeof buffer_ - used_) {
            flush();
            if (text.size() > sizeof buffer_) {
                hash_.update(text);
                return;
            }
        }
        if (!text.empty()) std::memcpy(buffer_ + used_, text.data(), text.size());
        used_ += text.size();
    }
    void framed(std::string_view text) noexcept {
        length(text.size());
        bytes(text);
    }
    void framed_lower(std::string_view text) noexcept {
        if (std::ranges::all_of(text, [](char c) { return c == base::lower(c); })) return framed(text);
        length(text.size());
        for (const char c : text) byte(base::lower(c));
    }
    base::Digest finish() noexcept {
        flush();
        return hash_.finish();
    }

private:
    /// Copies short texts with two overlapping moves, which avoids a call to memcpy.
    static void copy_short(char* out, std::string_view text) noexcept {
        const char* in = text.data();
        const std::size_t size = text.size();
        if (size > 16) {
            std::memcpy(out, in, size);
        } else if (size >= 8) {
            move_both_ends<std::uint64_t>(out, in, size);
        } else if (size >= 4) {
            move_both_ends<std::uint32_t>(out, in, size);
        } else {
            for (std::size_t i = 0; i < size; ++i) out[i] = in[i];
        }
    }
    template <class Word>
    static void move_both_ends(char* out, const char* in, std::size_t size) noexcept {
        Word first, last;
        std::memcpy(&first, in, sizeof first);
        std::memcpy(&last, in + size - sizeof last, sizeof last);
        std::memcpy(out, &first, sizeof first);
        std::memcpy(out + size - sizeof last, &last, sizeof last);
    }
    void length(std::size_t size) noexcept {
        for (; size >= 0x80; size >>= 7) byte(static_cast<char>(size | 0x80));
        byte(static_cast<char>(size));
    }
    void flush() noexcept {
        hash_.update({buffer_, used_});
        used_ = 0;
    }

    base::Sha256 hash_;
    std::size_t used_ = 0;
    char buffer_[2048];
};

// ---- the parts of the request

std::string_view parameter_name(std::string_view piece) noexcept { return piece.substr(0, piece.find('=')); }

bool has_query_noise(std::string_view query, const NoiseFilter& noise) {
    while (!query.empty())
        if (noise.drops_query_parameter(parameter_name(base::next_piece(query, '&')))) return true;
    return false;
}

std::size_t write_query(Sink& sink, std::string_view query, const NoiseFilter& noise, std::uint8_t scheme) {
    auto& pieces = PerThread<Scratch>::get().pieces;
    pieces.clear();
    while (!query.empty()) {
        const std::string_view piece = base::next_piece(query, '&');
        if (piece.empty() || (scheme == current_scheme && noise.drops_query_parameter(parameter_name(piece)))) continue;
        pieces.push_back(piece);
    }
    if (scheme != first_scheme && pieces.size() > 1) {
        std::stable_sort(pieces.begin(), pieces.end(),
                         [](std::string_view a, std::string_view b) { return parameter_name(a) < parameter_name(b); });
    }
    for (const std::string_view piece : pieces) {
        sink.byte('q');
        sink.framed(piece);
    }
    return pieces.size();
}

void write_content_type(Sink& sink, std::string_view content_type, BodyKind kind) {
    sink.byte('t');
    sink.framed_lower(media_type(content_type));
    if (kind == BodyKind::raw) sink.framed_lower(media_parameter(content_type, "charset"));
}

/// True for headers that change the meaning of a request, such as preconditions, and for those in `chosen`.
bool counts(std::string_view name, std::span<const std::string> chosen) noexcept {
    return base::equal_ignoring_case(name.substr(0, 3), "if-") || base::equal_ignoring_case(name, "range") ||
           base::equal_ignoring_case(name, "content-encoding") ||
           base::equal_ignoring_case(name, "x-http-method-override") ||
           std::ranges::any_of(chosen, [name](const std::string& one) { return base::equal_ignoring_case(name, one); });
}

void write_headers(Sink& sink, const std::vector<Header>& headers, std::span<const std::string> chosen, bool decoded) {
    auto& counted = PerThread<Scratch>::get().headers;
    counted.clear();
    for (const Header& header : headers) {
        if (counts(header.name, chosen) && !(decoded && base::equal_ignoring_case(header.name, "content-encoding")))
            counted.push_back(&header);
    }
    if (counted.size() > 1) {
        std::stable_sort(counted.begin(), counted.end(), [](const Header* a, const Header* b) {
            return std::lexicographical_compare(a->name.begin(), a->name.end(), b->name.begin(), b->name.end(),
                                                [](char x, char y) { return base::lower(x) < base::lower(y); });
        });
    }
    for (const Header* header : counted) {
        sink.byte('h');
        sink.framed_lower(header->name);
        sink.framed(base::trim(header->value));
    }
}

// ---- the body

std::uint64_t prefix_of(std::string_view name) noexcept {
    if (name.size() >= 8) return base::load_big_endian<std::uint64_t>(name.data());
    if (name.size() >= 4) {
        // Two overlapping loads. The mask drops the bytes that the first load already has.
        const std::uint64_t tail = base::load_big_endian<std::uint32_t>(name.data() + name.size() - 4);
        return base::load_big_endian<std::uint32_t>(name.data()) << 32 |
               ((tail << (8 * (8 - name.size()))) & 0xffffffff);
    }
    std::uint64_t prefix = 0;
    for (std::size_t i = 0; i < name.size(); ++i)
        prefix |= std::uint64_t{static_cast<unsigned char>(name[i])} << (56 - 8 * i);
    return prefix;
}

/// A value, and the range of positions at which its elements or members are.
struct BodyValue {
    JsonKind kind;
    std::string_view text;
    std::uint32_t first;
    std::uint32_t end;  ///< also the position of the value's next sibling
};

/// Reads the nodes of a tape. A position is an index.
struct NodeReader {
    using Prefix = std::uint64_t;
    const JsonNode* nodes;

    BodyValue element(std::uint32_t at) const noexcept {
        return {nodes[at].kind, nodes[at].text_view(), at + 1, nodes[at].end};
    }
    BodyValue member(std::uint32_t at) const noexcept { return element(at); }
    std::string_view name(std::uint32_t at) const noexcept { return nodes[at].name_view(); }
};

/// Reads packed items. A position is an offset.
struct PackedReader {
    using Prefix = std::uint32_t;  ///< a large object must not take much more memory than its text
    const char* items;

    BodyValue element(std::uint32_t at) const noexcept { return value_at(items + at); }
    BodyValue member(std::uint32_t at) const noexcept { return value_at(PackedItem::at(items + at).end()); }
    std::string_view name(std::uint32_t at) const noexcept { return PackedItem::at(items + at).content; }

    BodyValue value_at(const char* header) const noexcept {
        const PackedItem item = PackedItem::at(header);
        return {item.kind, item.content, static_cast<std::uint32_t>(item.content.data() - items),
                static_cast<std::uint32_t>(item.end() - items)};
    }
};

enum class BodyFault : std::uint8_t { none, repeated_member, bad_number };

struct BodyRules {
    const NoiseFilter& noise;
    const HashLimits& limits;
    /// A function call's arguments that are null are left out, so that a function can gain an optional parameter.
    bool skips_null_arguments = false;
};

struct WrittenBody {
    BodyFault fault = BodyFault::none;
    std::size_t values = 0;
    bool skipped_null_argument = false;
};

/// Writes a value in canonical order.
template <class Reader>
class BodyWriter {
public:
    using Prefix = Reader::Prefix;
    using Slot = Member<Prefix>;

    /// `slots` has room for the tape's `most_nested_members`.
    BodyWriter(Sink& sink, Reader reader, const BodyRules& rules, bool repeats, Slot* slots)
        : sink_(sink),
          reader_(reader),
          noise_(rules.noise),
          limits_(rules.limits),
          repeats_(repeats),
          skips_null_arguments_(rules.skips_null_arguments),
          free_(slots) {}

    WrittenBody write(const BodyValue& root, NoiseFilter::Candidates candidates, std::size_t depth) {
        const Fault fault = value(root, candidates, depth);
        return {fault, values_, skipped_null_argument_};
    }

private:
    using Fault = BodyFault;
    static constexpr std::ptrdiff_t few = 24;  ///< insertion sort is used up to this many members

    [[gnu::always_inline]] Fault value(const BodyValue& one, NoiseFilter::Candidates candidates, std::size_t depth) {
        switch (one.kind) {
            case JsonKind::null: sink_.byte('0'); return Fault::none;
            case JsonKind::boolean: sink_.byte(one.text[0]); break;  // t or f
            case JsonKind::string: sink_.tagged('s', one.text); break;
            case JsonKind::number:
                if (!number(one.text)) return Fault::bad_number;
                break;
            case JsonKind::array: return array(one.first, one.end, candidates, depth);
            case JsonKind::object: return object(one.first, one.end, candidates, depth);
        }
        ++values_;
        return Fault::none;
    }

    bool number(std::string_view text) {
        if (const std::string_view plain = plain_decimal(text);
            !plain.empty() && text.size() <= limits_.numbers.max_digits) {
            sink_.tagged('n', plain);
            return true;
        }
        return odd_number(text);
    }
    [[gnu::noinline]] bool odd_number(std::string_view text) {
        number_.clear();
        if (!append_decimal(number_, text, limits_.numbers)) return false;
        sink_.tagged('n', number_);
        return true;
    }

    // `array` and `object` are not inlined. Otherwise every scalar would save and restore the registers that they need.
    [[gnu::noinline]] Fault array(std::uint32_t at, std::uint32_t end, NoiseFilter::Candidates candidates,
                                  std::size_t depth) {
        sink_.byte('[');
        for (std::size_t index = 0; at < end; ++index) {
            const auto step = noise_.element(candidates, depth, index);
            const BodyValue element = reader_.element(at);
            at = element.end;
            if (step.noise) continue;
            if (const Fault fault = value(element, step.inside, depth + 1); fault != Fault::none) return fault;
        }
        sink_.byte(']');
        return Fault::none;
    }

    [[gnu::noinline]] Fault object(std::uint32_t at, std::uint32_t end, NoiseFilter::Candidates candidates,
                                   std::size_t depth) {
        Slot* const first = free_;
        Slot* const last = free_ = sort_members(at, end, first);
        sink_.byte('{');
        for (const Slot* member = first; member != last; ++member) {
            if (member != first && order(member[-1], *member) == 0 && !repeats_) return Fault::repeated_member;
            const std::string_view name = reader_.name(member->position);
            const auto step = noise_.member(candidates, depth, name);
            if (step.noise) continue;
            if (skips_null_arguments_ && depth == 0 && reader_.member(member->position).kind == JsonKind::null) {
                skipped_null_argument_ = true;
                continue;
            }
            sink_.tagged('m', name);
            const Fault fault = value(reader_.member(member->position), step.inside, depth + 1);
            if (fault != Fault::none) return fault;
        }
        sink_.byte('}');
        free_ = first;
        return Fault::none;
    }

    /// Writes the members to `first`, sorted stably by name, and returns the end of the range.
    Slot* sort_members(std::uint32_t at, std::uint32_t end, Slot* const first) const {
        Slot* last = first;
        for (; at < end && last - first < few; at = reader_.member(at).end, ++last) {
            const Slot member{prefix(reader_.name(at)), at};
            Slot* place = last;
            for (; place != first && order(member, place[-1]) < 0; --place) *place = place[-1];
            *place = member;
        }
        if (at >= end) return last;
        last = append_members(at, end, last);
        sort_many(first, last, 0);
        return last;
    }

    /// A slot is larger than the text of a member with a tiny name. Writing ends at the second use of a name, so
    /// further uses of such a name get none.
    [[gnu::noinline]] Slot* append_members(std::uint32_t at, std::uint32_t end, Slot* last) const {
        std::array<std::uint8_t, 257> uses{};
        for (; at < end; at = reader_.member(at).end) {
            const std::string_view name = reader_.name(at);
            if (name.size() < 2 && !repeats_) {
                std::uint8_t& count = uses[name.empty() ? 256 : static_cast<unsigned char>(name.front())];
                if (count == 2) continue;
                ++count;
            }
            *last++ = {prefix(name), at};
        }
        return last;
    }

    /// Sorts members whose prefixes start at `offset` in their names. Comparing names would miss the cache, so those
    /// with equal prefixes get the next bytes of their names as new ones.
    void sort_many(Slot* first, Slot* const last, std::size_t offset) const {
        constexpr std::size_t max_offset = 32;
        std::sort(first, last, [](const Slot& a, const Slot& b) { return a.prefix < b.prefix; });
        offset += sizeof(Prefix);
        for (Slot* end = first; first != last; first = end) {
            while (end != last && end->prefix == first->prefix) ++end;
            if (end - first > few && offset < max_offset) {
                for (Slot* member = first; member != end; ++member) {
                    const std::string_view name = reader_.name(member->position);
                    member->prefix = prefix(name.substr(std::min(offset, name.size())));
                }
                sort_many(first, end, offset);
            } else if (end - first > 1) {
                std::sort(first, end, [this](const Slot& a, const Slot& b) {
                    const int by_name = order(a, b);
                    return by_name != 0 ? by_name < 0 : a.position < b.position;
                });
            }
        }
    }

    static Prefix prefix(std::string_view name) noexcept {
        return static_cast<Prefix>(prefix_of(name) >> 8 * (sizeof(std::uint64_t) - sizeof(Prefix)));
    }

    int order(const Slot& a, const Slot& b) const noexcept {
        if (a.prefix != b.prefix) [[likely]]
            return a.prefix < b.prefix ? -1 : 1;
        return reader_.name(a.position).compare(reader_.name(b.position));
    }

    Sink& sink_;
    const Reader reader_;
    const NoiseFilter& noise_;
    const HashLimits& limits_;
    bool repeats_;
    bool skips_null_arguments_;
    bool skipped_null_argument_ = false;
    std::size_t values_ = 0;
    Slot* free_;  ///< the first slot after the members of the open objects
    std::string& number_ = PerThread<Scratch>::get().number;
};

WrittenBody write_body(Sink& sink, const Subtree& root, const BodyRules& rules) {
    const JsonTape& tape = *root.tape;
    const std::size_t slots = tape.most_nested_members();
    if (tape.folded()) {
        const JsonNode& node = tape[root.index];
        const auto members = std::make_unique_for_overwrite<Member<PackedReader::Prefix>[]>(slots);
        return BodyWriter(sink, PackedReader{node.text}, rules, root.may_repeat, members.get())
            .write({node.kind, node.text_view(), 0, node.text_size}, root.candidates, root.depth);
    }
    std::vector<Member<NodeReader::Prefix>> own;  // for a tape that is too large for the thread's buffer
    auto& members = slots > max_kept_members ? own : PerThread<Scratch>::get().members;
    if (members.size() < slots) members.resize(slots);
    const NodeReader reader{tape.nodes().data()};
    return BodyWriter(sink, reader, rules, root.may_repeat, members.data())
        .write(reader.element(root.index), root.candidates, root.depth);
}

Error fault_text(BodyFault fault, const HashLimits& limits) {
    if (fault == BodyFault::repeated_member) {
        return Error(ErrorKind::rejected_input, "an object in the body has a duplicate member")
            .with_code("body-invalid");
    }
    return Error(ErrorKind::rejected_input,
                 "a number in the body has more than " + std::to_string(limits.numbers.max_digits) +
                     " digits or an exponent beyond " + std::to_string(limits.numbers.max_exponent))
        .with_code("body-invalid");
}

std::size_t write_parts(Sink& sink, const std::vector<Part>& parts, const NoiseFilter& noise) {
    std::size_t written = 0;
    for (const Part& part : parts) {
        if (noise.member(noise.root(), 0, part.name).noise) continue;
        sink.tagged('m', part.name);
        if (part.file_name) sink.tagged('f', *part.file_name);
        for (const auto& [name, value] : part.headers) {
            sink.byte('h');
            sink.framed_lower(name);
            sink.framed(value);
        }
        sink.tagged('s', part.content);
        ++written;
    }
    return written;
}

/// Looks for a repeated member in JSON that is not UTF-8. Parsers disagree on which of the two values counts.
bool repeats_a_member(std::string_view json, const HashLimits& limits) {
    const TapeLease tape;
    if (!tape->parse_or_fold_json(json, limits, JsonTape::Strings::bytes)) return false;
    Sink unused;
    const NoiseFilter no_noise;
    return write_body(unused, {&*tape}, {no_noise, limits}).fault == BodyFault::repeated_member;
}

/// Hashes one request under one scheme.
class RequestHasher {
public:
    RequestHasher(const Request& request, Body& body, const NoiseFilter& noise, const HashLimits& limits,
                  std::uint8_t scheme, const HashOptions& options)
        : request_(request), body_(body), noise_(noise), limits_(limits), scheme_(scheme), options_(options) {}

    Result<CanonicalHash> hash() const {
        if (sent_size(request_) > limits_.max_bytes) {
            return Error(ErrorKind::rejected_input,
                         "the body is larger than " + std::to_string(limits_.max_bytes) + " bytes")
                .with_code("body-too-large");
        }
        const BodyKind kind = body_.kind();
        if (!current() && (body_.decoded() || kind == BodyKind::multipart)) return of_bytes(BodyKind::raw);
        if (kind == BodyKind::empty || kind == BodyKind::raw) return of_bytes(kind);
        if (const auto document = body_.document()) return of_document(**document);
        if (kind == BodyKind::json && repeats_a_member(body_.bytes(), limits_))
            return fault_text(BodyFault::repeated_member, limits_);
        return of_bytes(BodyKind::raw);
    }

private:
    bool current() const noexcept { return scheme_ == current_scheme; }

    CanonicalHash write_head(Sink& sink, BodyKind kind) const {
        const bool like_scheme_2 = current() && options_.digest_like_scheme_2;
        CanonicalHash result;
        result.hash.scheme = scheme_;
        result.same_as_scheme_2 = like_scheme_2 && !varied_before_scheme_3(request_, body_, noise_);
        sink.byte(static_cast<char>(like_scheme_2 ? previous_scheme : scheme_));
        sink.framed(request_.method);
        sink.framed(request_.path);
        result.parameters = request_.parameters.size() + write_query(sink, request_.query, noise_, scheme_);
        write_content_type(sink, request_.content_type, kind);
        write_headers(sink, request_.headers, current() ? options_.headers : std::span<const std::string>(),
                      current() && body_.decoded());
        sink.byte('b');
        sink.byte(static_cast<char>(kind));
        return result;
    }

    CanonicalHash of_bytes(BodyKind kind) const {
        Sink sink;
        CanonicalHash result = write_head(sink, kind);
        if (kind == BodyKind::raw) {
            sink.bytes(current() ? body_.bytes() : std::string_view(request_.body));
            result.parameters += 1;
        }
        result.hash.digest = sink.finish();
        return result;
    }

    Result<CanonicalHash> of_document(const JsonTape& tape) const {
        Sink sink;
        CanonicalHash result = write_head(sink, body_.kind());
        if (body_.kind() == BodyKind::multipart) {
            result.parameters += write_parts(sink, body_.parts(), noise_);
        } else {
            const WrittenBody written = write_body(sink, {&tape, 0, noise_.root(), 0, body_.kind() == BodyKind::form},
                                                   {noise_, limits_, current() && request_.arguments});
            if (written.fault == BodyFault::bad_number) return of_bytes(BodyKind::raw);
            if (written.fault != BodyFault::none) return fault_text(written.fault, limits_);
            result.parameters += written.values;
            if (written.skipped_null_argument) result.same_as_scheme_2 = false;
        }
        result.hash.digest = sink.finish();
        return result;
    }

    const Request& request_;
    Body& body_;
    const NoiseFilter& noise_;
    const HashLimits& limits_;
    std::uint8_t scheme_;
    const HashOptions& options_;
};

}  // namespace

Result<CanonicalHash> canonical_hash(const Request& request, Body& body, const NoiseFilter& noise,
                                     const HashLimits& limits, std::uint8_t scheme, const HashOptions& options) {
    if (scheme < first_scheme || scheme > current_scheme) {
        return Error(ErrorKind::unsupported,
                     "the record was written with request hash scheme " + std::to_string(scheme) +
                         ", which this version does not support",
                     {}, "use a version that supports it, or wait for the record to expire")
            .with_code("scheme-unknown");
    }
    return RequestHasher(request, body, noise, limits, scheme, options).hash();
}

bool varied_before_scheme_3(const Request& request, const Body& body, const NoiseFilter& noise) {
    return body.decoded() || body.kind() == BodyKind::multipart || has_query_noise(request.query, noise);
}

Result<base::Digest> subtree_digest(const Subtree& value, const NoiseFilter& noise, const HashLimits& limits,
                                    const HashOptions& options) {
    Sink sink;
    sink.byte(static_cast<char>(options.digest_like_scheme_2 ? previous_scheme : current_scheme));
    const WrittenBody written = write_body(sink, value, {noise, limits});
    if (written.fault != BodyFault::none) return fault_text(written.fault, limits);
    if (written.values == 0)
        return Error(ErrorKind::rejected_input, "the object used as the key contains no value")
            .with_code("key-missing");
    return sink.finish();
}

base::Digest verbatim_digest(const Request& request, BodyKind kind, const HashOptions& options) {
    Sink sink;
    sink.byte(static_cast<char>(kind));
    sink.byte(request.arguments ? 'a' : 'b');  // function calls use other noise paths
    sink.framed(request.method);
    sink.framed(request.path);
    sink.framed(request.query);
    sink.framed(request.content_type);
    for (const Header& header : request.headers) {
        if (!counts(header.name, options.headers)) continue;
        sink.byte('h');
        sink.framed(header.name);
        sink.framed(header.value);
    }
    if (!request.binding.empty()) {
        sink.byte('c');
        sink.framed(request.binding);
    }
    sink.byte('b');
    sink.framed(request.body);
    return sink.finish();
}

Result<RequestHash> hash_request(const Request& request, const NoiseFilter& noise, const HashLimits& limits,
                                 std::uint8_t scheme) {
    Body body(request, limits);
    auto result = canonical_hash(request, body, noise, limits, scheme);
    if (!result) return std::move(result).error();
    return result->hash;
}

}  // namespace nebis::identify
