// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/body/packed_json.hpp"
#include "identify/limits.hpp"
#include "nebis/detail/json_node.hpp"
#include "nebis/error.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::identify {

using nebis::detail::JsonKind;
using nebis::detail::JsonNode;

/// A parsed document as one flat array in document order: the first child of node i is i + 1, its next sibling is
/// nodes()[i].end. Names and texts are views into the body or, if they were unescaped, into the tape, so both must
/// outlive them. Reuse a tape to parse without allocating.
class JsonTape {
public:
    /// What strings may hold. The strings of C++ arguments and results are bytes in any encoding.
    enum class Strings : std::uint8_t { utf8, bytes };

    /// Parses JSON as in RFC 8259: no byte order mark, no lone surrogates, nothing after the value. Repeated members
    /// are accepted here and rejected by the code that reads them.
    /// **Errors**: `rejected_input`, code "body-invalid" or "body-too-large". Gives the position, never the content.
    Result<void> parse_json(std::string_view body, const HashLimits& limits, Strings strings = Strings::utf8);

    /// As `parse_json`, but an array or object above `max_unfolded_bytes` is only packed. The tape is then *folded*:
    /// the node of an array or object has its packed items instead of children, and `child` adds the nodes that it
    /// finds.
    Result<void> parse_or_fold_json(std::string_view body, const HashLimits& limits, Strings strings = Strings::utf8);
    static constexpr std::size_t max_unfolded_bytes = 256 * 1024;
    bool folded() const noexcept { return folded_; }
    /// No object has more members than this, together with those of the objects around it.
    std::size_t most_nested_members() const noexcept { return folded_ ? most_nested_members_ : nodes_.size(); }

    /// application/x-www-form-urlencoded as an object of strings, in the order sent.
    /// **Errors**: as `parse_json`; a '%' without two hex digits is refused, since parsers disagree about it.
    Result<void> parse_form(std::string_view body, const HashLimits& limits);

    std::span<const JsonNode> nodes() const noexcept { return nodes_; }
    const JsonNode& operator[](std::uint32_t index) const noexcept { return nodes_[index]; }

    /// The member or element of node `parent` with that name or index, or 0 (the root's index) if there is none.
    /// **Errors**: `rejected_input` when an object has the member twice.
    Result<std::uint32_t> child(std::uint32_t parent, std::string_view segment) const;

    /// The bytes of memory that the tape retains for the next document.
    std::size_t footprint() const noexcept { return nodes_.capacity() * sizeof(JsonNode) + arena_.capacity(); }

    // For readers of other formats.
    /// Clears the tape and reserves `kept_bytes` for `keep`. **Errors**: "body-too-large".
    Result<void> start(std::string_view body, const HashLimits& limits, std::size_t kept_bytes = 0);
    /// Copies text into the space that `start` reserved.
    std::string_view keep(std::string_view text);
    void add(JsonKind kind, std::string_view name, std::string_view text);
    std::uint32_t open_object(std::string_view name);
    void close_object(std::uint32_t object) noexcept;
    /// Replaces the last open object and all its members by a string of the same name.
    void close_as_text(std::uint32_t object, std::string_view text);

private:
    friend struct TapeWriter;

    Result<void> run_parser(std::string_view body, const HashLimits& limits, Strings strings);
    Result<std::uint32_t> unfold_member(std::string_view object, std::string_view name) const;
    std::uint32_t unfold_element(std::string_view array, std::uint32_t index) const;
    std::uint32_t unfold(std::string_view name, PackedItem value) const;

    mutable std::vector<JsonNode> nodes_;  ///< a const tape grows only if it is folded
    PackedJson packed_;
    std::uint32_t most_nested_members_ = 0;
    bool folded_ = false;
    std::string arena_;  ///< unescaped text; reserved in advance so that views into it stay valid
};

/// Borrows the thread's spare tape, or creates one if that is in use. A tape that grew large is freed instead of being
/// kept as the spare.
class TapeLease {
public:
    TapeLease();
    ~TapeLease();
    TapeLease(const TapeLease&) = delete;
    TapeLease& operator=(const TapeLease&) = delete;

    JsonTape* operator->() const noexcept { return tape_.get(); }
    JsonTape& operator*() const noexcept { return *tape_; }

private:
    std::unique_ptr<JsonTape> tape_;
};

/// Appends a scalar as text: a string unchanged, a number in canonical form, or true or false. Returns false for null,
/// arrays, objects, and numbers beyond the limits.
bool append_scalar(std::string& out, const JsonNode& node, const DecimalLimits& limits);

}  // namespace nebis::identify
