// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/record_filter.hpp"

#include "base/ascii.hpp"
#include "headers.hpp"

#include <algorithm>

namespace nebis::dashboard {
namespace {

/// Returns 0 if it is absent.
StoreMillis time_parameter(const Input& input, std::string_view name) {
    std::string text = input.text(name, max_name_bytes);
    // The unescaped + of an offset arrives as a space.
    if (const auto space = text.rfind(' '); space != std::string::npos && text.find(':') < space &&
                                            space + 1 < text.size() && base::is_digit(text[space + 1]))
        text[space] = '+';
    return text.empty() ? 0 : parsed(name, parse_time(text));
}

}  // namespace

RecordFilter record_filter_of(const Input& input) {
    const std::string order = input.word("order"), statuses = input.text("status", max_name_bytes);
    if (!order.empty() && order != "newest" && order != "oldest") refuse_parameter("order", "must be newest or oldest");
    RecordFilter filter{.operation = input.text("operation", max_name_bytes),
                        .from = time_parameter(input, "from"),
                        .to = time_parameter(input, "to"),
                        .oldest_first = order == "oldest",
                        .archive = input.flag("archive"),
                        .cursor = input.text("cursor", max_cursor_bytes),
                        .limit = input.number("limit", 1, 1000).value_or(default_page_size),
                        .caller = input.text("caller", max_search_bytes),
                        .contains = input.text("contains", max_search_bytes),
                        .fields = input.named_texts("fields", max_search_bytes),
                        .response_status = input.document("response_status").value_or(""),
                        .unsettled = input.flag("unsettled"),
                        .unfinished = input.flag("unfinished"),
                        .standing = input.flag("standing")};
    for (const auto name : http::list_items(statuses))
        if (const auto status = parsed("status", parse_record_status(name));
            std::ranges::count(filter.statuses, status) == 0)
            filter.statuses.push_back(status);
    return filter;
}

}  // namespace nebis::dashboard
