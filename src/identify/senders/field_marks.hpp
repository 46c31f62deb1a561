// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/senders/field_selection.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {
class Engine;
class Operation;
}  // namespace nebis

/// One digest of all compared fields decides who gets a response. Beside it, a record has a mark for each field, so
/// that the log can name the one that differs in a refused request. Marks decide nothing.
///
/// Their stored form is "h1a2bAuthorization,c9f00theme,": the kind of field, 16 bits of a hash of its value, and its
/// name. A final "+" says that further fields were left out.
namespace nebis::identify {

/// The letters are stored.
enum class FieldKind : char { header = 'h', cookie = 'c', query = 'q', caller = 'u' };

class FieldMarks {
public:
    explicit FieldMarks(std::string_view secret) noexcept;

    void add(FieldKind kind, std::string_view name, std::string_view value);
    void add(std::span<const BoundField> fields);
    std::string take() noexcept { return std::move(text_); }

private:
    std::uint64_t seed_;
    std::string text_;
};

struct FieldDifference {
    enum class Change : std::uint8_t { changed, missing, added };

    FieldKind kind;
    std::string name;
    Change change = Change::changed;
};

std::vector<FieldDifference> differing_fields(std::string_view stored_marks, std::string_view own_marks);

/// Such as "the cookie theme differs; the header X-Try is missing". It has no value.
std::string describe_differences(std::span<const FieldDifference> differences);
/// Names the setting that ignores these differences, unless one is a credential, and then `remedy`.
std::string hint_for_differences(std::span<const FieldDifference> differences, std::string_view remedy);

/// Reads the marks that the claim of a gateway's request has stored. Empty if there are none, or the store fails.
/// Defined in admin/by_request.cpp.
std::string claimed_marks(const Engine& engine, const Operation& operation, const Request& request);

}  // namespace nebis::identify
