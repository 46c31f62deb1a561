// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <string_view>
#include <utility>
#include <vector>

namespace nebis::admin {

/// The conditions of a RecordFilter that no store checks. **Lifetime**: the filter must outlive it.
class DetailFilter {
public:
    /// **Errors**: `rejected_input` "invalid".
    static Result<DetailFilter> of(const RecordFilter& filter);

    /// Only the records of this operation and of its steps match.
    void limit_to_request(std::string operation) { request_ = std::move(operation); }

    bool empty() const noexcept { return filter_->caller.empty() && !reads_details() && !reads_response(); }
    bool reads_response() const noexcept { return !statuses_.empty(); }
    bool names_server_error() const;
    /// True if the stored details could turn this view, which lacks them, into a match.
    bool needs_details(const RecordView& view) const;

    bool matches_request(const RecordView& view) const;
    bool matches_response(const RecordView& view) const;

private:
    explicit DetailFilter(const RecordFilter& filter) : filter_(&filter) {}
    bool reads_details() const noexcept { return !filter_->contains.empty() || !filter_->fields.empty(); }

    const RecordFilter* filter_;
    std::string request_;
    std::vector<std::pair<int, int>> statuses_;  ///< ranges that include both ends
};

/// True for the record's caller, alone, as "tenant/caller", or as the figures name it.
bool has_caller(const RecordView& view, std::string_view caller);

/// Compares a business field's value, ignoring ASCII case and a number's trailing zeros.
bool is_same_value(std::string_view stored, std::string_view given);
bool has_field(const RecordView& view, const Header& wanted);

enum class TextMatch : std::uint8_t { anywhere, whole_words };
/// Looks for `text` in the key, that of its request, the path and the business fields, ignoring ASCII case.
bool mentions(const RecordView& view, std::string_view text, TextMatch how);

}  // namespace nebis::admin
