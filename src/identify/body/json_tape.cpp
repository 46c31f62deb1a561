// SPDX-License-Identifier: Apache-2.0
#include "identify/body/json_tape.hpp"

#include "base/ascii.hpp"
#include "base/input/utf8.hpp"
#include "base/per_thread.hpp"

#include <boost/json/basic_parser_impl.hpp>

#include <algorithm>
#include <charconv>
#include <functional>
#include <limits>
#include <stdexcept>
#include <utility>

namespace nebis::identify {

/// The handler for Boost.JSON's event parser. It keeps the text of each number and ignores the converted value.
struct TapeWriter {
    static constexpr std::size_t max_array_size = std::numeric_limits<std::size_t>::max();
    static constexpr std::size_t max_object_size = std::numeric_limits<std::size_t>::max();
    static constexpr std::size_t max_string_size = std::numeric_limits<std::size_t>::max();
    static constexpr std::size_t max_key_size = std::numeric_limits<std::size_t>::max();

    using View = boost::json::string_view;
    using Code = boost::system::error_code;

    struct Open {
        std::uint32_t start = 0;                ///< the index of its node, or the offset of its packed item
        std::uint32_t most_nested_members = 0;  ///< of the values that it has so far
    };

    JsonTape* tape = nullptr;
    std::string_view body;
    std::size_t max_depth = 0;
    std::vector<Open> open;      ///< arrays and objects not yet closed
    std::string_view name;       ///< of the member whose value comes next
    std::size_t part_start = 0;  ///< offset of the text that is arriving in parts
    bool in_parts = false;

    void start(JsonTape& target, std::string_view text, std::size_t depth) {
        tape = &target;
        body = text;
        max_depth = depth;
        open.clear();
        name = {};
        in_parts = false;
    }

    bool on_document_begin(Code&) { return true; }
    bool on_document_end(Code&) { return true; }
    bool on_object_begin(Code& code) { return open_node(JsonKind::object, code); }
    bool on_object_end(std::size_t members, Code&) { return close_node(JsonKind::object, members); }
    bool on_array_begin(Code& code) { return open_node(JsonKind::array, code); }
    bool on_array_end(std::size_t, Code&) { return close_node(JsonKind::array, 0); }

    bool on_key_part(View text, std::size_t, Code&) { return part(text); }
    bool on_key(View text, std::size_t, Code&) {
        if (tape->folded_)
            pack(JsonKind::string, text);
        else
            name = whole(text);
        return true;
    }
    bool on_string_part(View text, std::size_t, Code&) { return part(text); }
    bool on_string(View text, std::size_t, Code&) { return add_last_part(JsonKind::string, text); }
    bool on_number_part(View text, Code&) { return part(text); }
    bool on_int64(std::int64_t, View text, Code&) { return add_last_part(JsonKind::number, text); }
    bool on_uint64(std::uint64_t, View text, Code&) { return add_last_part(JsonKind::number, text); }
    bool on_double(double, View text, Code& code) {
        const std::string_view number = tape->folded_ ? pack(JsonKind::number, text) : whole(text);
        if (!exponent_overflows(number)) return tape->folded_ || add(JsonKind::number, number);
        code = boost::json::error::exponent_overflow;
        return false;
    }
    bool on_bool(bool value, Code&) { return add(JsonKind::boolean, value ? "true" : "false"); }
    bool on_null(Code&) { return add(JsonKind::null, {}); }
    bool on_comment_part(View, Code&) { return true; }
    bool on_comment(View, Code&) { return true; }

private:
    bool add(JsonKind kind, std::string_view text) {
        if (tape->folded_)
            tape->packed_.add(kind, text);
        else
            tape->add(kind, std::exchange(name, {}), text);
        return true;
    }
    bool add_last_part(JsonKind kind, View text) {
        if (!tape->folded_) return add(kind, whole(text));
        pack(kind, text);
        return true;
    }
    /// Boost 1.81 refuses such a number and later versions accept it. Every build must treat a body alike.
    static bool exponent_overflows(std::string_view number) noexcept {
        const std::size_t letter = number.find_first_of("eE");
        if (letter == std::string_view::npos) return false;
        const std::string_view digits = number.substr(number.find_first_not_of("+-", letter + 1));
        std::int32_t exponent = 0;
        return std::from_chars(digits.data(), digits.data() + digits.size(), exponent).ec != std::errc{};
    }
    bool open_node(JsonKind kind, Code& code) {
        if (open.size() >= max_depth) {
            code = boost::json::error::too_deep;
            return false;
        }
        if (tape->folded_) {
            open.push_back({tape->packed_.open()});
            return true;
        }
        open.push_back({static_cast<std::uint32_t>(tape->nodes_.size())});
        return add(kind, {});
    }
    bool close_node(JsonKind kind, std::size_t members) {
        const Open closed = open.back();
        open.pop_back();
        if (!tape->folded_) {
            tape->close_object(closed.start);
            return true;
        }
        tape->packed_.close(closed.start, kind);
        std::uint32_t& most = open.empty() ? tape->most_nested_members_ : open.back().most_nested_members;
        most = std::max(most, closed.most_nested_members + static_cast<std::uint32_t>(members));
        return true;
    }
    /// Packs a text whose last part this is, and returns all of it.
    std::string_view pack(JsonKind kind, View text) {
        const std::string_view last(text.data(), text.size());
        if (!std::exchange(in_parts, false)) {
            tape->packed_.add(kind, last);
            return last;
        }
        tape->packed_.append(last);
        return tape->packed_.close(static_cast<std::uint32_t>(part_start), kind);
    }
    bool part(View text) {
        if (tape->folded_) {
            if (!std::exchange(in_parts, true)) part_start = tape->packed_.open();
            tape->packed_.append({text.data(), text.size()});
            return true;
        }
        auto& arena = tape->arena_;
        // Unescaping never makes text longer, so the arena never has to grow and earlier views stay valid.
        if (arena.capacity() < body.size()) arena.reserve(body.size());
        if (!in_parts) part_start = arena.size();
        in_parts = true;
        arena.append(text.data(), text.size());
        return true;
    }
    std::string_view whole(View text) {
        // Text without escapes points into the body. The last piece of an escaped text is in a temporary buffer of the
        // parser and must be copied.
        const std::string_view last(text.data(), text.size());
        const std::less_equal<const char*> before;
        const bool lasting =
            before(body.data(), last.data()) && before(last.data() + last.size(), body.data() + body.size());
        if (!in_parts && (last.empty() || lasting)) return last;
        part(text);
        in_parts = false;
        return std::string_view(tape->arena_).substr(part_start);
    }
};

namespace {

Error invalid_body(std::string message) {
    return Error(ErrorKind::rejected_input, std::move(message)).with_code("body-invalid");
}

Error repeated_key_field() { return invalid_body("a field that the key rule uses occurs twice in the body"); }

/// The parser's own depth limit is fixed at construction and only protects the stack. `TapeWriter` enforces
/// `HashLimits::max_depth`.
boost::json::parse_options stack_safe(JsonTape::Strings strings) {
    boost::json::parse_options options;
    options.max_depth = PackedJson::max_depth;
    options.allow_invalid_utf8 = strings == JsonTape::Strings::bytes;
    return options;
}

using TapeParser = boost::json::basic_parser<TapeWriter>;

template <JsonTape::Strings strings>
struct TapeParserOf : TapeParser {
    TapeParserOf() : TapeParser(stack_safe(strings)) {}
};

std::string why(const boost::system::error_code& code, std::size_t depth, std::string_view body, std::size_t stop) {
    using boost::json::error;
    if (code == error::too_deep) return "is nested deeper than " + std::to_string(depth) + " levels";
    if (code == error::exponent_overflow) return "has a number whose exponent is too large";
    const auto at = [](std::size_t offset) { return "is not JSON in UTF-8: at byte " + std::to_string(offset + 1); };
    if (const std::size_t valid = base::utf8_prefix(body); valid < body.size())
        return at(valid) + " it has text in another encoding; send it as UTF-8";
    const bool surrogate = code == error::illegal_leading_surrogate || code == error::illegal_trailing_surrogate ||
                           code == error::expected_utf16_escape;
    // The parser reports a leading surrogate without a partner as a syntax error just after it.
    const std::string_view before = body.substr(stop < 6 ? 0 : stop - 6, 6);
    if (surrogate || before.starts_with("\\ud") || before.starts_with("\\uD"))
        return at(stop) + " it has an unpaired surrogate escape";
    return at(stop) + (code == error::incomplete ? " it ends too early" : " it has a syntax error");
}

/// Percent-decodes into the arena. False for a broken escape.
bool append_decoded(std::string& arena, std::string_view text) {
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '%') {
            const int high = i + 1 < text.size() ? base::hex_value(text[i + 1]) : -1;
            const int low = i + 2 < text.size() ? base::hex_value(text[i + 2]) : -1;
            if (high < 0 || low < 0) return false;
            arena.push_back(static_cast<char>(high * 16 + low));
            i += 2;
        } else {
            arena.push_back(text[i] == '+' ? ' ' : text[i]);
        }
    }
    return true;
}

}  // namespace

void JsonTape::add(JsonKind kind, std::string_view name, std::string_view text) {
    // Filled in place, because copying a node right after writing its members would stall the CPU.
    JsonNode& node = nodes_.emplace_back();
    node.name = name.data();
    node.text = text.data();
    node.name_size = static_cast<std::uint32_t>(name.size());
    node.text_size = static_cast<std::uint32_t>(text.size());
    node.end = static_cast<std::uint32_t>(nodes_.size());
    node.kind = kind;
}

std::string_view JsonTape::keep(std::string_view text) {
    // Growing the arena would invalidate the views that were handed out.
    if (text.size() > arena_.capacity() - arena_.size())
        throw std::length_error("the document is larger than its buffer");
    const std::size_t offset = arena_.size();
    return std::string_view(arena_.append(text)).substr(offset);
}

std::uint32_t JsonTape::open_object(std::string_view name) {
    add(JsonKind::object, name, {});
    return static_cast<std::uint32_t>(nodes_.size() - 1);
}

void JsonTape::close_object(std::uint32_t object) noexcept {
    nodes_[object].end = static_cast<std::uint32_t>(nodes_.size());
}

void JsonTape::close_as_text(std::uint32_t object, std::string_view text) {
    const std::string_view name = nodes_[object].name_view();
    nodes_.resize(object);
    add(JsonKind::string, name, text);
}

Result<void> JsonTape::start(std::string_view body, const HashLimits& limits, std::size_t kept_bytes) {
    nodes_.clear();
    packed_ = {};
    most_nested_members_ = 0;
    folded_ = false;
    arena_.clear();
    // Node indexes and sizes have 32 bits.
    const auto limit = std::min<std::size_t>(limits.max_bytes, std::numeric_limits<std::uint32_t>::max() - 1);
    if (body.size() > limit)
        return Error(ErrorKind::rejected_input, "the body is larger than " + std::to_string(limit) + " bytes")
            .with_code("body-too-large");
    if (kept_bytes > arena_.capacity()) arena_.reserve(kept_bytes);
    return {};
}

Result<void> JsonTape::parse_json(std::string_view body, const HashLimits& limits, Strings strings) {
    if (auto started = start(body, limits); !started) return started;
    return run_parser(body, limits, strings);
}

Result<void> JsonTape::parse_or_fold_json(std::string_view body, const HashLimits& limits, Strings strings) {
    // Packed items may take more bytes than their text, and their offsets have 32 bits.
    if (body.size() <= max_unfolded_bytes || body.size() > std::numeric_limits<std::uint32_t>::max() / 2)
        return parse_json(body, limits, strings);
    if (auto started = start(body, limits); !started) return started;
    const std::string_view root = body.substr(std::min(body.find_first_not_of(" \t\r\n"), body.size()));
    folded_ = root.starts_with('[') || root.starts_with('{');
    if (!folded_) return run_parser(body, limits, strings);
    packed_ = PackedJson(body.size());
    auto parsed = run_parser(body, limits, strings);
    if (parsed)
        unfold({}, packed_.root());
    else
        packed_ = {};
    return parsed;
}

Result<void> JsonTape::run_parser(std::string_view body, const HashLimits& limits, Strings strings) {
    TapeParser& parser = strings == Strings::utf8
                             ? static_cast<TapeParser&>(PerThread<TapeParserOf<Strings::utf8>>::get())
                             : PerThread<TapeParserOf<Strings::bytes>>::get();
    parser.reset();
    parser.handler().start(*this, body, limits.max_depth);
    boost::system::error_code code;
    const std::size_t used = parser.write_some(false, body.data(), body.size(), code);
    if (code) return invalid_body("the body " + why(code, limits.max_depth, body, used));
    if (used != body.size()) return invalid_body("the body has extra data after its JSON value");
    return {};
}

Result<void> JsonTape::parse_form(std::string_view body, const HashLimits& limits) {
    if (auto started = start(body, limits, body.size()); !started) return started;
    add(JsonKind::object, {}, {});
    while (!body.empty()) {
        const std::string_view pair = body.substr(0, body.find('&'));
        body.remove_prefix(std::min(body.size(), pair.size() + 1));
        if (pair.empty()) continue;
        const std::string_view name = pair.substr(0, pair.find('='));
        const std::string_view value = pair.substr(std::min(pair.size(), name.size() + 1));
        const std::size_t name_start = arena_.size();
        if (!append_decoded(arena_, name))
            return invalid_body("the form has a % that is not followed by two hex digits");
        const std::size_t value_start = arena_.size();
        if (!append_decoded(arena_, value))
            return invalid_body("the form has a % that is not followed by two hex digits");
        const std::string_view arena(arena_);
        add(JsonKind::string, arena.substr(name_start, value_start - name_start), arena.substr(value_start));
    }
    nodes_.front().end = static_cast<std::uint32_t>(nodes_.size());
    return {};
}

Result<std::uint32_t> JsonTape::child(std::uint32_t parent, std::string_view segment) const {
    const JsonNode& node = nodes_[parent];
    if (node.kind == JsonKind::array) {
        std::uint32_t index = 0;
        const auto [rest, error] = std::from_chars(segment.data(), segment.data() + segment.size(), index);
        const bool canonical = segment == "0" || !segment.starts_with('0');
        if (error != std::errc{} || rest != segment.data() + segment.size() || !canonical) return 0u;
        if (folded_) return unfold_element(node.text_view(), index);
        for (std::uint32_t i = parent + 1; i < node.end; i = nodes_[i].end) {
            if (index-- == 0) return i;
        }
        return 0u;
    }
    std::uint32_t found = 0;
    if (node.kind != JsonKind::object) return found;
    if (folded_) return unfold_member(node.text_view(), segment);
    for (std::uint32_t i = parent + 1; i < node.end; i = nodes_[i].end) {
        if (nodes_[i].name_view() != segment) continue;
        if (found != 0) return repeated_key_field();
        found = i;
    }
    return found;
}

Result<std::uint32_t> JsonTape::unfold_member(std::string_view object, std::string_view name) const {
    const char* found = nullptr;
    for (const char* at = object.data(); at != object.data() + object.size();) {
        const PackedItem key = PackedItem::at(at);
        if (key.content == name && std::exchange(found, at) != nullptr) return repeated_key_field();
        at = PackedItem::at(key.end()).end();
    }
    if (found == nullptr) return 0u;
    const PackedItem key = PackedItem::at(found);
    return unfold(key.content, PackedItem::at(key.end()));
}

std::uint32_t JsonTape::unfold_element(std::string_view array, std::uint32_t index) const {
    for (const char* at = array.data(); at != array.data() + array.size(); at = PackedItem::at(at).end())
        if (index-- == 0) return unfold({}, PackedItem::at(at));
    return 0;
}

std::uint32_t JsonTape::unfold(std::string_view name, PackedItem value) const {
    const auto index = static_cast<std::uint32_t>(nodes_.size());
    nodes_.push_back({.name = name.data(),
                      .text = value.content.data(),
                      .name_size = static_cast<std::uint32_t>(name.size()),
                      .text_size = static_cast<std::uint32_t>(value.content.size()),
                      .end = index + 1,
                      .kind = value.kind});
    return index;
}

namespace {
using Spare = std::unique_ptr<JsonTape>;
constexpr std::size_t kept_bytes = 256 * 1024;
}  // namespace

TapeLease::TapeLease() : tape_(std::move(PerThread<Spare>::get())) {
    if (!tape_) tape_ = std::make_unique<JsonTape>();
}

TapeLease::~TapeLease() {
    Spare* const kept = PerThread<Spare>::there();
    if (kept && !tape_->folded() && tape_->footprint() <= kept_bytes) *kept = std::move(tape_);
}

bool append_scalar(std::string& out, const JsonNode& node, const DecimalLimits& limits) {
    switch (node.kind) {
        case JsonKind::string:
        case JsonKind::boolean: out.append(node.text_view()); return true;
        case JsonKind::number: return append_decimal(out, node.text_view(), limits);
        case JsonKind::null:
        case JsonKind::array:
        case JsonKind::object: return false;
    }
    return false;
}

}  // namespace nebis::identify
