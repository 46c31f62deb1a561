// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/previous_key.hpp"

#include "base/ascii.hpp"
#include "identify/request_forms.hpp"
#include "identify/senders/response_binding.hpp"
#include "identify/senders/sender.hpp"
#include "identify/trace_id.hpp"
#include "identify/visitor.hpp"
#include "payload/record_details.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

bool belongs_to_first_origin(const Record& record) {
    return (record.response && identify::is_of_first_origin(*record.response)) ||
           identify::is_of_first_origin({0, payload::claimed_binding(record), {}});
}

bool is_keyed_by_own_headers(const Record& record) {
    return (record.response && identify::is_keyed_by_own_headers(*record.response)) ||
           identify::is_keyed_by_own_headers({0, payload::claimed_binding(record), {}});
}

/// The request as it is for an operation under which its origin has this name.
Request with_origin_name(Request request, std::string name) {
    auto forms = std::make_shared<identify::RequestForms>(*request.forms);
    forms->origin->name = std::move(name);
    request.forms = std::move(forms);
    return request;
}

/// Whether an equal message's record may be this origin's, from a release that gave all origins the same keys.
bool may_be_own_record(const OperationState& operation, const Request& request, const Record& record) {
    if (belongs_to_first_origin(record)) return false;
    if (is_terminal(record.status)) return true;
    if (record.status == RecordStatus::fail || !request.forms->origin->redelivered) return false;
    // A take-over would store this message's result under the first origin's key.
    const bool runs_again =
        operation.settings.on_unknown == OnUnknown::retry || operation.settings.mode == Mode::atomic;
    const bool has_owner = record.status == RecordStatus::processing && record.lease_expire_time > record.now;
    return has_owner || !runs_again;
}

void add_key_under(std::vector<PreviousKey>& keys, const identify::Identifier& name, const Request& request,
                   bool without_origin = false) {
    if (auto identity = identify::Identification(name, request).key(); identity && identity->keyed)
        keys.push_back({*std::move(identity), &name, without_origin});
}

/// Each name has its own first origin.
void add_earlier_names(std::vector<PreviousKey>& keys, const OperationState& operation, const Request& request) {
    const bool has_origin = request.forms && request.forms->origin;
    for (std::size_t i = 0; i < operation.previous_names.size(); ++i) {
        const identify::Identifier& earlier = operation.previous_names[i];
        if (!has_origin || i >= request.forms->origin->earlier_names.size()) {
            add_key_under(keys, earlier, request);
            continue;
        }
        const std::string& origin = request.forms->origin->earlier_names[i];
        add_key_under(keys, earlier, with_origin_name(request, origin));
        if (!origin.empty()) add_key_under(keys, earlier, with_origin_name(request, {}), true);
    }
}

/// A C program's own earlier keys end when it says so, and those of Nebis when their records have expired.
bool uses_earlier_forms(const OperationState& operation, const Request& request) {
    const bool are_of_program = request.forms && request.forms->are_of_program;
    return are_of_program ? operation.settings.check_previous_keys : operation.uses_old_keys();
}

void add_older_forms(std::vector<PreviousKey>& keys, const OperationState& operation, const Request& request,
                     const identify::Identification& identification, const identify::Identity& current) {
    if (operation.identifier.rules().has_older_forms) {
        for (identify::Identity& identity : identification.previous_identities(current))
            keys.push_back({std::move(identity), nullptr});
        return;
    }
    // An instance with lowered `defaults` may have used the content. That key is never reserved, because a direct
    // call of the method has it too.
    if (!request.forms || request.forms->are_of_program) return;
    auto content = identification.content_identity(current);
    if (!content) return;
    keys.push_back({.identity = *std::move(content), .is_only_read = true});
}

/// A visitor's own records come first. Then comes the key that release 0.4.0 gives all anonymous visitors.
std::vector<PreviousKey> previous_keys_of_visitor(const OperationState& operation, const Request& request,
                                                  const identify::Identity& current) {
    std::vector<PreviousKey> keys{{current, &operation.identifier}};
    add_earlier_names(keys, operation, request);
    const Request anyone = identify::without_visitor(request);
    identify::Identification identification(operation.identifier, anyone);
    auto shared = identification.key();
    if (!shared || !uses_earlier_forms(operation, request)) return keys;
    add_earlier_names(keys, operation, anyone);
    add_older_forms(keys, operation, anyone, identification, *shared);
    keys.push_back({*std::move(shared), nullptr});
    return keys;
}

bool has_changed_form(const Request& request) {
    return request.forms &&
           (request.forms->received_is_new || request.forms->previous_received || request.forms->earlier);
}

/// Release 0.8.0 of the Spring starter carried no caller into an executor's tasks, and saw no Dubbo attachment that is
/// an object. Returns the request as that release made it, if it differs.
std::optional<Request> with_earlier_caller(const Request& request) {
    constexpr std::string_view earlier_caller = ":earlier-caller";  // `previous_caller` is that release's
    constexpr std::string_view new_header = ":new-header";          // names a header that it did not see
    const bool had_other_caller =
        request.forms && request.forms->previous_caller && !identify::starter_header(request, earlier_caller).empty();
    const auto is_new = [&](const Header& header) {
        return std::ranges::any_of(request.headers, [&](const Header& mark) {
            return mark.name == new_header && base::equal_ignoring_case(mark.value, header.name);
        });
    };
    const bool has_marks = !identify::starter_header(request, new_header).empty();
    if (!had_other_caller && !(has_marks && std::ranges::any_of(request.headers, is_new))) return std::nullopt;
    Request older = request;
    std::erase_if(older.headers, [&](const Header& header) {
        return header.name == earlier_caller || header.name == new_header || is_new(header);
    });
    if (!had_other_caller) return older;
    older.principal = request.forms->previous_caller->principal;
    older.tenant = request.forms->previous_caller->tenant;
    const bool had_no_call = older.sender && older.sender->service_call &&
                             !older.tenant.starts_with(older.sender->service_call->tenant_without_accounts);
    if (had_no_call) older.sender.reset();
    return older;
}

/// The request as the latest release saw it that gave it another key, if there is one.
std::optional<Request> with_retired_key(const OperationState& operation, const Request& request,
                                        const identify::Identity& current) {
    if (auto older = with_earlier_caller(request)) return older;
    const bool has_previous_key = request.forms && request.forms->previous_key;
    const bool is_sent_key = current.source == KeyRule::Kind::header || current.source == KeyRule::Kind::token;
    const bool key_follows_content =
        identify::has_earlier_content(request) ? !is_sent_key : current.source == KeyRule::Kind::all_parameters;
    if (has_changed_form(request) && (has_previous_key || key_follows_content))
        return identify::with_earlier_forms(request);
    if (request.sender && request.sender->service_call) {
        const std::string& tenant = request.sender->service_call->tenant_without_accounts;
        const auto is_scope = [&](const Header& one) {
            return base::equal_ignoring_case(one.name, operation.settings.scope_header);
        };
        if (tenant != request.tenant || std::ranges::any_of(request.headers, is_scope)) {
            Request older = request;
            older.tenant = tenant;
            older.sender.reset();
            std::erase_if(older.headers, is_scope);
            return older;
        }
    }
    return has_previous_key ? std::optional(identify::with_earlier_forms(request)) : std::nullopt;
}

/// Release 0.7.0 gave a call within a process the key of the outer request's accounts. That key is only read, because
/// a call for those accounts still has it.
void add_inherited_key(std::vector<PreviousKey>& keys, const OperationState& operation, const Request& request,
                       const identify::Identity& current) {
    if (!request.sender || !request.sender->inherited_tenant || !operation.uses_old_keys()) return;
    Request older = request;
    older.tenant = *request.sender->inherited_tenant;
    auto identity = identify::Identification(operation.identifier, older).key();
    if (!identity || !identity->keyed) return;
    if (keys.empty() || keys.front().identity.trace_id != current.trace_id)
        keys.insert(keys.begin(), {current, &operation.identifier});
    keys.insert(keys.begin() + 1,
                {.identity = *std::move(identity), .name = &operation.identifier, .is_inherited = true});
}

std::vector<PreviousKey> keys_in_order(const OperationState& operation, const Request& request,
                                       const identify::Identification& identification,
                                       const identify::Identity& current);

/// The request's own record comes first. Then comes the key that an earlier release of the binding gives it.
std::vector<PreviousKey> previous_keys_of_changed_key(const OperationState& operation, const Request& request,
                                                      const Request& older, const identify::Identity& current) {
    std::vector<PreviousKey> keys{{current, &operation.identifier}};
    add_earlier_names(keys, operation, request);
    identify::Identification identification(operation.identifier, older);
    auto identity = identification.key();
    if (!identity || !identity->keyed) return keys;
    std::vector<PreviousKey> old_keys = keys_in_order(operation, older, identification, *identity);
    if (identity->trace_id != current.trace_id)
        old_keys.push_back({.identity = *std::move(identity), .is_retired = true});
    for (PreviousKey& old : old_keys) {
        old.is_of_previous_received = request.forms && request.forms->previous_received;
        keys.push_back(std::move(old));
    }
    return keys;
}

std::vector<PreviousKey> keys_of_earlier_releases(const OperationState& operation, const Request& request,
                                                  const identify::Identification& identification,
                                                  const identify::Identity& current) {
    const bool checks = uses_earlier_forms(operation, request);
    if (!checks && !operation.uses_old_keys()) return {};
    if (!identify::visitor_of(request).empty() && !has_changed_form(request))
        return previous_keys_of_visitor(operation, request, current);
    if (const auto older = checks ? with_retired_key(operation, request, current) : std::nullopt)
        return previous_keys_of_changed_key(operation, request, *older, current);
    std::vector<PreviousKey> keys;
    // The request's own record comes first, because an earlier name may still be in use for other requests.
    const bool had_shared_key = identify::has_further_origin(request) && operation.uses_old_keys();
    if (!operation.previous_names.empty() || had_shared_key) keys.push_back({current, &operation.identifier});
    if (had_shared_key) add_key_under(keys, operation.identifier, with_origin_name(request, {}), true);
    add_earlier_names(keys, operation, request);
    if (checks) add_older_forms(keys, operation, request, identification, current);
    return keys;
}

std::vector<PreviousKey> keys_in_order(const OperationState& operation, const Request& request,
                                       const identify::Identification& identification,
                                       const identify::Identity& current) {
    std::vector<PreviousKey> keys = keys_of_earlier_releases(operation, request, identification, current);
    add_inherited_key(keys, operation, request, current);
    for (const std::string& name : operation.adopted_names) {
        identify::Identity adopted = current;
        adopted.trace_id = identify::make_trace_id({}, {}, name, current.key);
        if (adopted.trace_id != current.trace_id)
            keys.insert(keys.begin(),
                        {.identity = std::move(adopted), .name = &operation.identifier, .is_adopted = true});
    }
    return keys;
}

}  // namespace

bool is_adopted_row(const Record& record) noexcept {
    return record.instance.empty() && record.request_hash == RequestHash{};
}

bool PreviousKey::is_blocked_by(const Record& record) const noexcept {
    const bool has_expired = is_final(record.status) && record.expire_time <= record.now;
    return is_adopted && is_adopted_row(record) && record.status != RecordStatus::fail && !has_expired;
}

std::optional<RequestHash> PreviousKey::hash_for(const OperationState& operation, const Request& request,
                                                 const Record& record) const {
    if (is_of_previous_received && request.forms->previous_received)
        return hash_for(operation, identify::with_earlier_forms(request), record);
    const bool expired = is_final(record.status) && record.expire_time <= record.now;
    if (is_adopted || (is_only_read && expired)) return std::nullopt;
    if (is_retired) {
        if (record.request_hash == identify::reserved_key_hash) return std::nullopt;
        const auto hash = operation.identifier.hash_like(request, record.request_hash);
        return hash ? *hash : RequestHash{};
    }
    if (!name && !identify::visitor_of(request).empty()) {
        const auto own = operation.identifier.hash_like(request, record.request_hash);
        if (own && *own == record.request_hash) return *own;
    }
    if (identify::has_endpoint(request, identify::RequestForms::Proxied::Endpoint::own) &&
        belongs_to_first_origin(record))
        return std::nullopt;
    if (!name) return operation.identifier.hash_under_previous_key(request, record);
    if (expired || record.request_hash == identify::reserved_key_hash) return std::nullopt;
    if (is_inherited) {
        const auto own = name->hash_like(request, record.request_hash);
        const bool answers = own && *own == record.request_hash && record.status != RecordStatus::fail &&
                             !is_keyed_by_own_headers(record);
        return answers ? std::optional(*own) : std::nullopt;
    }
    if (without_origin) {
        const auto own = name->hash_like(request, record.request_hash);
        const bool answers = own && *own == record.request_hash && may_be_own_record(operation, request, record);
        return answers ? std::optional(*own) : std::nullopt;
    }
    // A failure under an earlier name is taken over there, so that all retries compete for one record.
    if (record.status == RecordStatus::fail && name == &operation.identifier) return std::nullopt;
    // The record also answers a different request with this key: as a mismatch, like before the change of name.
    // If the record's scheme is unknown, the begin that follows reports it.
    const auto hash = name->hash_like(request, record.request_hash);
    return hash ? *hash : RequestHash{};
}

std::vector<PreviousKey> previous_keys_of(const OperationState& operation, const Request& request,
                                          const identify::Identification& identification,
                                          const identify::Identity& current) {
    std::vector<PreviousKey> keys = keys_in_order(operation, request, identification, current);
    // Another request may still write under an old key. A retry must then find its own record first.
    const auto first = std::ranges::find(keys, false, &PreviousKey::is_adopted);
    if (first != keys.end() && first->identity.trace_id != current.trace_id)
        keys.insert(first, {current, &operation.identifier});
    return keys;
}

}  // namespace nebis::runtime
