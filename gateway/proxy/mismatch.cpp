// SPDX-License-Identifier: Apache-2.0
#include "proxy/mismatch.hpp"

#include "base/digest.hpp"
#include "headers.hpp"
#include "identify/body/canonical.hpp"
#include "identify/request_forms.hpp"
#include "nebis/store.hpp"
#include "path.hpp"
#include "setup/engine_request.hpp"

namespace nebis::gateway {
namespace {

constexpr unsigned max_stored_redirects = 5;

bool has_same_binding(const Record& record, const Request& request) {
    const auto& current = identify::proxied_form(request)->binding;
    const std::string_view own = record.request_hash.scheme == identify::received_scheme
                                     ? base::as_text(current)
                                     : std::string_view(request.binding).substr(0, current.size());
    return own.empty() ||
           base::constant_time_equal(base::as_text(std::span(record.request_hash.digest).last(current.size())), own);
}

const Header* stored_redirect(const std::optional<Record>& record) {
    if (!record || !record->response || (record->response->status != 307 && record->response->status != 308))
        return nullptr;
    return http::find_header(record->response->headers, "Location");
}

bool leads_to(std::string_view location, const Request& request) {
    location = location.substr(0, location.find('#'));
    while (location.starts_with("../")) location.remove_prefix(3);
    const bool relative =
        !location.starts_with('/') && !location.starts_with("http://") && !location.starts_with("https://");
    const auto target = http::parse_target(std::string(relative                     ? "/"
                                                       : location.starts_with("//") ? "http:"
                                                                                    : "")
                                               .append(location));
    // The record does not have the path on which a relative reference depends.
    return target && target->query == request.query &&
           (relative ? request.path.ends_with(target->path) : request.path == target->path);
}

}  // namespace

Mismatch explain_mismatch(const Engine& engine, const Operation& operation, Request request, bool allows_corrections) {
    using Cause = Mismatch::Cause;
    const unsigned followed = identify::proxied_form(request)->redirects;
    std::optional<Record> record = engine.inspect(operation, request).value();
    const bool released = record && record->status == RecordStatus::fail;
    if (!record || (released && allows_corrections)) return {Cause::lock_remains};
    const bool same_binding = has_same_binding(*record, request);
    if (released && !same_binding && request.binding.empty()) {
        // Such as after a redirect to another host name.
        (void)engine
            .purge(operation, request, "the released key is used for another host or account", record->version,
                   RecordStatus::fail)
            .value();
        return {.cause = Cause::may_run, .redirects = followed};
    }
    const int status = record->response ? record->response->status : 0;
    for (unsigned count = 1; followed == 0 && count <= max_stored_redirects; ++count) {
        const Header* location = stored_redirect(record);
        if (location == nullptr) break;
        if (leads_to(location->value, request)) return {.cause = Cause::may_run, .redirects = count};
        set_redirects(request, count);
        record = engine.inspect(operation, request).value();
    }
    if (same_binding) return {Cause::other_request};
    Mismatch mismatch{Cause::other_credential, status >= 300 ? status : 0};
    set_redirects(request, followed);
    if (const std::string stored = identify::claimed_marks(engine, operation, request); !stored.empty())
        mismatch.differences = identify::differing_fields(stored, identify::proxied_form(request)->marks);
    return mismatch;
}

bool is_key_reserved(const Engine& engine, const Operation& operation, const Request& request) {
    const std::optional<Record> record = engine.inspect(operation, request).value();
    return record && record->request_hash == identify::reserved_key_hash;
}

}  // namespace nebis::gateway
