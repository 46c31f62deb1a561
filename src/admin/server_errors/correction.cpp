// SPDX-License-Identifier: Apache-2.0
#include "admin/server_errors/correction.hpp"

#include "base/ascii.hpp"
#include "identify/senders/response_binding.hpp"
#include "public/refusals.hpp"

#include <algorithm>
#include <utility>

namespace nebis::admin {
namespace {

/// True for a header that says how to read the body, and so is wrong for another one.
bool describes_body(const Header& header) {
    const auto begins = [&](std::string_view start) {
        return base::equal_ignoring_case(std::string_view(header.name).substr(0, start.size()), start);
    };
    return begins("Content-") || begins("Nebis-");
}

}  // namespace

Result<Resolution> complete_correction(const RecordView& view, const Action& action, Resolution given) {
    Response& response = given.response;
    if (!action.omits_status && !action.omits_body) return given;
    if (action.omits_status && action.omits_body && response.headers.empty())
        return invalid("the correction has no status and no body, so the stored response stays",
                       R"(give the part that was wrong; to remove the response, tick Remove or send the body "")");
    if (action.omits_body && !view.bodies_error.empty())
        return invalid("the stored body cannot be read, so it cannot stay", "give the body too");
    if (!view.record.response || (view.record.response->tombstone && !response.body.empty())) return given;

    Response stored = *view.record.response;
    identify::remove_binding(stored);
    const bool is_refusal = given.kind == Resolution::Kind::refused;
    if (action.omits_status && !action.omits_body && response.body.empty() && !is_refusal) {
        response = {stored.status, {}, {}, true};
        return given;
    }
    if (!action.omits_body) {
        const std::string type(runtime::stored_type_of(stored));
        std::erase_if(stored.headers, describes_body);
        if (is_refusal) runtime::add_refusal_type(stored, type);
    }
    std::erase_if(stored.headers, [&](const Header& kept) {
        return std::ranges::any_of(
            response.headers, [&](const Header& header) { return base::equal_ignoring_case(header.name, kept.name); });
    });
    response.headers.insert(response.headers.end(), stored.headers.begin(), stored.headers.end());
    if (action.omits_status) response.status = stored.status;
    if (action.omits_body) response.body = std::move(stored.body);
    if (!response.body.empty() && (response.status == 204 || response.status == 205 || response.status == 304))
        return invalid("the status " + std::to_string(response.status) + " cannot have a body",
                       "give both the status and the body");
    return given;
}

bool has_given_response(const RecordView& view, const Action& action, const Resolution& given) {
    const auto& stored = view.record.response;
    if (given.kind == Resolution::Kind::did_not_happen || !stored) return true;
    const bool replaces = action.seen_status && is_terminal(*action.seen_status);
    return ((replaces && action.omits_status) || stored->status == given.response.status) &&
           ((replaces && action.omits_body) || stored->body == given.response.body);
}

}  // namespace nebis::admin
