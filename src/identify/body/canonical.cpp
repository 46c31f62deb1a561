// SPDX-License-Identifier: Apache-2.0
#include "identify/body/canonical.hpp"

#include "base/ascii.hpp"
#include "base/big_endian.hpp"
#include "base/digest.hpp"
#include "base/per_thread.hpp"
#include "identify/body/json_text.hpp"
#include "identify/request_forms.hpp"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

namespace nebis::identify {
namespace {

/// One member of the object being written, with the first eight bytes of its name as a number that sorts like them.
struct Member {
    std::uint64_t prefix = 0;
    std::uint32_t index = 0;
};

constexpr std::size_t max_kept_members = 64 * 1024;

/// Per-thread buffers, reused to avoid allocations.
struct Scratch {
    std::vector<std::string_view> pieces;  ///< of the query
    std::vector<const Header*> headers;
    std::vector<Member> members;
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

/// Writes a tape in canonical order.
class BodyWriter {
public:
    enum class Fault : std::uint8_t { none, repeated_member, bad_number };

    BodyWriter(Sink& sink, const JsonTape& tape, const NoiseFilter& noise, const HashLimits& limits, bool repeats)
        : sink_(sink),
          tape_(tape.nodes().data()),
          noise_(noise),
          limits_(limits),
          repeats_(repeats),
          folded_(tape.folded()) {
        auto& members = tape.nodes().size() > max_kept_members ? own_members_ : PerThread<Scratch>::get().members;
        if (members.size() < tape.nodes().size()) members.resize(tape.nodes().size());
        free_ = members.data();
    }

    Fault write(std::uint32_t index, NoiseFilter::Candidates candidates, std::size_t depth) {
        const JsonNode& node = tape_[index];
        if (!folded_ || (node.kind != JsonKind::array && node.kind != JsonKind::object))
            return value(index, candidates, depth);
        JsonTape scratch;
        return folded_value(node.text_view(), candidates, depth, scratch);
    }
    /// A function call's arguments that are null are left out, so that a function can gain an optional parameter.
    void skip_null_arguments() noexcept { skips_null_arguments_ = true; }
    bool skipped_null_argument() const noexcept { return skipped_null_argument_; }
    std::size_t values() const noexcept { return values_; }

private:
    [[gnu::always_inline]] Fault value(std::uint32_t index, NoiseFilter::Candidates candidates, std::size_t depth) {
        const JsonNode& node = tape_[index];
        switch (node.kind) {
            case JsonKind::null: sink_.byte('0'); return Fault::none;
            case JsonKind::boolean: sink_.byte(node.text[0]); break;  // t or f
            case JsonKind::string: sink_.tagged('s', node.text_view()); break;
            case JsonKind::number:
                if (!number(node.text_view())) return Fault::bad_number;
                break;
            case JsonKind::array: return array(index, candidates, depth);
            case JsonKind::object: return object(index, candidates, depth);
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
    [[gnu::noinline]] Fault array(std::uint32_t index, NoiseFilter::Candidates candidates, std::size_t depth) {
        sink_.byte('[');
        std::size_t position = 0;
        for (std::uint32_t i = index + 1; i < tape_[index].end; i = tape_[i].end, ++position) {
            const auto step = noise_.element(candidates, depth, position);
            if (step.noise) continue;
            if (const Fault fault = value(i, step.inside, depth + 1); fault != Fault::none) return fault;
        }
        sink_.byte(']');
        return Fault::none;
    }

    [[gnu::noinline]] Fault object(std::uint32_t index, NoiseFilter::Candidates candidates, std::size_t depth) {
        Member* const first = free_;
        Member* const last = free_ = sort_members(index, first);
        sink_.byte('{');
        for (const Member* member = first; member != last; ++member) {
            if (member != first && order(member[-1], *member) == 0 && !repeats_) return Fault::repeated_member;
            const std::string_view name = tape_[member->index].name_view();
            const auto step = noise_.member(candidates, depth, name);
            if (step.noise) continue;
            if (skips_null_arguments_ && depth == 0 && tape_[member->index].kind == JsonKind::null) {
                skipped_null_argument_ = true;
                continue;
            }
            sink_.tagged('m', name);
            if (const Fault fault = value(member->index, step.inside, depth + 1); fault != Fault::none) return fault;
        }
        sink_.byte('}');
        free_ = first;
        return Fault::none;
    }

    // The next three write the same bytes as `value`, `array` and `object`, from JSON text.
    Fault folded_value(std::string_view text, NoiseFilter::Candidates candidates, std::size_t depth,
                       JsonTape& scratch) {
        switch (kind_of_json(text)) {
            case JsonKind::null: sink_.byte('0'); return Fault::none;
            case JsonKind::boolean: sink_.byte(text.front()); break;
            case JsonKind::string: sink_.tagged('s', unescape_json(text, scratch)); break;
            case JsonKind::number:
                if (!number(text)) return Fault::bad_number;
                break;
            case JsonKind::array: return folded_array(text, candidates, depth, scratch);
            case JsonKind::object: return folded_object(text, candidates, depth, scratch);
        }
        ++values_;
        return Fault::none;
    }

    Fault folded_array(std::string_view text, NoiseFilter::Candidates candidates, std::size_t depth,
                       JsonTape& scratch) {
        sink_.byte('[');
        JsonCursor cursor(text.substr(1));
        std::size_t position = 0;
        for (auto element = cursor.next(); !element.empty(); element = cursor.next(), ++position) {
            const auto step = noise_.element(candidates, depth, position);
            if (step.noise) continue;
            if (const Fault fault = folded_value(element, step.inside, depth + 1, scratch); fault != Fault::none)
                return fault;
        }
        sink_.byte(']');
        return Fault::none;
    }

    Fault folded_object(std::string_view text, NoiseFilter::Candidates candidates, std::size_t depth,
                        JsonTape& scratch) {
        const SortedMembers members(text, scratch);
        sink_.byte('{');
        for (std::size_t i = 0; i < members.size(); ++i) {
            const std::string_view name = members.name(i);
            if (i > 0 && name == members.name(i - 1) && !repeats_) return Fault::repeated_member;
            const auto step = noise_.member(candidates, depth, name);
            if (step.noise) continue;
            sink_.tagged('m', name);
            const Fault fault = folded_value(members.value(i), step.inside, depth + 1, scratch);
            if (fault != Fault::none) return fault;
        }
        sink_.byte('}');
        return Fault::none;
    }

    /// Writes the members to `first`, sorted stably by name, and returns the end of the range.
    Member* sort_members(std::uint32_t object, Member* const first) const {
        constexpr std::ptrdiff_t few = 24;  // insertion sort is used up to this many members
        Member* last = first;
        for (std::uint32_t i = object + 1, end = tape_[object].end; i < end; i = tape_[i].end, ++last) {
            const Member member{prefix_of(tape_[i].name_view()), i};
            Member* at = last;
            if (last - first < few)
                for (; at != first && order(member, at[-1]) < 0; --at) *at = at[-1];
            *at = member;
        }
        if (last - first > few) {
            std::sort(first, last, [this](const Member& a, const Member& b) {
                const int by_name = order(a, b);
                return by_name != 0 ? by_name < 0 : a.index < b.index;
            });
        }
        return last;
    }

    int order(const Member& a, const Member& b) const noexcept {
        if (a.prefix != b.prefix) [[likely]]
            return a.prefix < b.prefix ? -1 : 1;
        return tape_[a.index].name_view().compare(tape_[b.index].name_view());
    }

    Sink& sink_;
    const JsonNode* const tape_;
    const NoiseFilter& noise_;
    const HashLimits& limits_;
    bool repeats_;
    bool folded_;
    std::vector<Member> own_members_;  ///< for a tape that is too large for the thread's buffer
    bool skips_null_arguments_ = false;
    bool skipped_null_argument_ = false;
    std::size_t values_ = 0;
    Member* free_;  ///< the first slot after the members of the open objects; there is one slot for every node
    std::string& number_ = PerThread<Scratch>::get().number;
};

Error fault_text(BodyWriter::Fault fault, const HashLimits& limits) {
    if (fault == BodyWriter::Fault::repeated_member) {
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
    return BodyWriter(unused, *tape, no_noise, limits, false).write(0, 0, 0) == BodyWriter::Fault::repeated_member;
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
            return fault_text(BodyWriter::Fault::repeated_member, limits_);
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
            BodyWriter writer(sink, tape, noise_, limits_, body_.kind() == BodyKind::form);
            if (current() && request_.arguments) writer.skip_null_arguments();
            const auto fault = writer.write(0, noise_.root(), 0);
            if (fault == BodyWriter::Fault::bad_number) return of_bytes(BodyKind::raw);
            if (fault != BodyWriter::Fault::none) return fault_text(fault, limits_);
            result.parameters += writer.values();
            if (writer.skipped_null_argument()) result.same_as_scheme_2 = false;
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
    BodyWriter writer(sink, *value.tape, noise, limits, value.may_repeat);
    const auto fault = writer.write(value.index, value.candidates, value.depth);
    if (fault != BodyWriter::Fault::none) return fault_text(fault, limits);
    if (writer.values() == 0)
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
