// SPDX-License-Identifier: Apache-2.0
#include "admin/detail_filter.hpp"

#include "admin/admin_state.hpp"
#include "base/ascii.hpp"
#include "base/input/url_text.hpp"
#include "base/number.hpp"
#include "payload/record_details.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "telemetry/duplicate_counter.hpp"

#include <algorithm>

namespace nebis::admin {
namespace {

bool has_part(std::string_view text, std::string_view part, TextMatch how) {
    const auto in_word = [](char c) { return base::is_alpha(c) || base::is_digit(c); };
    const auto splits_word = [&](std::size_t at) {
        return at > 0 && at < text.size() && in_word(text[at - 1]) && in_word(text[at]);
    };
    for (std::size_t at = 0; at + part.size() <= text.size(); ++at)
        if (base::equal_ignoring_case(text.substr(at, part.size()), part) &&
            (how == TextMatch::anywhere || !(splits_word(at) || splits_word(at + part.size()))))
            return true;
    return false;
}

}  // namespace

bool has_caller(const RecordView& view, std::string_view caller) {
    return view.caller == caller || (!view.tenant.empty() && view.tenant + "/" + view.caller == caller) ||
           (caller.contains('#') && telemetry::caller_label(view.tenant, view.caller) == caller);
}

bool is_same_value(std::string_view stored, std::string_view given) {
    return base::equal_ignoring_case(runtime::comparable_field(stored), runtime::comparable_field(base::trim(given)));
}

bool has_field(const RecordView& view, const Header& wanted) {
    return std::ranges::any_of(view.fields, [&](const Header& field) {
        return base::equal_ignoring_case(field.name, base::trim(wanted.name)) &&
               is_same_value(field.value, wanted.value);
    });
}

bool mentions(const RecordView& view, std::string_view text, TextMatch how) {
    return has_part(view.key, text, how) || has_part(view.path, text, how) ||
           (view.parent && has_part(view.parent->key, text, how)) ||
           (view.path.find('%') != std::string::npos && has_part(base::percent_decoded(view.path), text, how)) ||
           std::ranges::any_of(view.fields, [&](const Header& field) { return has_part(field.value, text, how); });
}

Result<DetailFilter> DetailFilter::of(const RecordFilter& filter) {
    if (filter.contains.size() > 1'024 || (!filter.contains.empty() && base::trim(filter.contains).empty()))
        return invalid("the text to look for must have from 1 to 1024 bytes, and not only spaces");
    if (filter.fields.size() > payload::max_fields) return invalid("a filter can name at most 8 business fields");
    DetailFilter made(filter);
    for (std::string_view rest = filter.response_status; !rest.empty();) {
        const std::string_view item = base::trim(base::next_piece(rest, ','));
        const bool is_class = item.size() == 3 && base::equal_ignoring_case(item.substr(1), "xx");
        const int number = base::parse_number<int>(is_class ? item.substr(0, 1) : item).value_or(-1);
        if (number < 0 || number > 999 || made.statuses_.size() == 100)
            return invalid("the response status is invalid", "write 500, 5xx, or a list such as 409,5xx");
        made.statuses_.emplace_back(is_class ? number * 100 : number, is_class ? number * 100 + 99 : number);
    }
    return made;
}

bool DetailFilter::names_server_error() const {
    return std::ranges::any_of(statuses_, [](const auto& range) { return range.first / 100 == 5; });
}

bool DetailFilter::needs_details(const RecordView& view) const {
    if (filter_->caller.empty()) return reads_details();
    return !view.readable || (reads_details() && has_caller(view, filter_->caller));
}

bool DetailFilter::matches_request(const RecordView& view) const {
    const bool is_of_request =
        request_.empty() || view.record.operation == request_ || (view.parent && view.parent->operation == request_);
    return is_of_request && (!filter_->unsettled || view.awaits_outcome) &&
           (!filter_->unfinished || view.is_unfinished()) && (!filter_->standing || view.awaits_acknowledgement()) &&
           (filter_->caller.empty() || has_caller(view, filter_->caller)) &&
           std::ranges::all_of(filter_->fields, [&](const Header& field) { return has_field(view, field); }) &&
           (filter_->contains.empty() || mentions(view, base::trim(filter_->contains), TextMatch::anywhere));
}

bool DetailFilter::matches_response(const RecordView& view) const {
    return statuses_.empty() || std::ranges::any_of(statuses_, [&](const auto& range) {
               return view.response_status >= range.first && view.response_status <= range.second;
           });
}

}  // namespace nebis::admin
