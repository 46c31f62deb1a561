// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/previous_key.hpp"

#include "identify/request_forms.hpp"
#include "identify/visitor.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

/// Whether an equal message's record may be this origin's, from a release that gave all origins the same keys.
bool may_be_own_record(const OperationState& operation, const Request& request, const Record& record) {
    if (is_terminal(record.status)) return !record.response || !identify::is_of_first_origin(*record.response);
    if (record.status == RecordStatus::fail || !request.forms->origin->redelivered) return false;
    // A take-over would store this message's result under the first origin's key.
    const bool runs_again =
        operation.settings.on_unknown == OnUnknown::retry || operation.settings.mode == Mode::atomic;
    const bool has_owner = record.status == RecordStatus::processing && record.lease_expire_time > record.now;
    return has_owner || !runs_again;
}

void add_earlier_names(std::vector<PreviousKey>& keys, const OperationState& operation, const Request& request) {
    for (const identify::Identifier& earlier : operation.previous_names)
        if (auto identity = identify::Identification(earlier, request).key(); identity && identity->keyed)
            keys.push_back({*std::move(identity), &earlier});
}

/// A visitor's own records come first. Then it reserves the key that release 0.4.0 gives all anonymous visitors.
std::vector<PreviousKey> previous_keys_of_visitor(const OperationState& operation, const Request& request,
                                                  const identify::Identity& current) {
    std::vector<PreviousKey> keys{{current, &operation.identifier}};
    add_earlier_names(keys, operation, request);
    const Request anyone = identify::without_visitor(request);
    identify::Identification identification(operation.identifier, anyone);
    auto shared = identification.key();
    if (!shared || !operation.settings.check_previous_keys) return keys;
    add_earlier_names(keys, operation, anyone);
    for (identify::Identity& identity : identification.previous_identities(*shared))
        keys.push_back({std::move(identity), nullptr});
    keys.push_back({*std::move(shared), nullptr});
    return keys;
}

}  // namespace

std::optional<RequestHash> PreviousKey::hash_for(const OperationState& operation, const Request& request,
                                                 const Record& record) const {
    if (!name && !identify::visitor_of(request).empty()) {
        const auto own = operation.identifier.hash_like(request, record.request_hash);
        if (own && *own == record.request_hash) return *own;
    }
    if (!name) return operation.identifier.hash_under_previous_key(request, record);
    const bool expired = is_final(record.status) && record.expire_time <= record.now;
    if (expired || record.request_hash == identify::reserved_key_hash) return std::nullopt;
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
    if (!identify::visitor_of(request).empty()) return previous_keys_of_visitor(operation, request, current);
    std::vector<PreviousKey> keys;
    // The request's own record comes first, because an earlier name may still be in use for other requests.
    const bool had_shared_key = identify::has_further_origin(request) && operation.settings.check_previous_keys;
    if (!operation.previous_names.empty() || had_shared_key) keys.push_back({current, &operation.identifier});
    if (had_shared_key) {
        Request plain = request;
        auto forms = std::make_shared<identify::RequestForms>(*request.forms);
        forms->origin.reset();
        plain.forms = std::move(forms);
        if (auto identity = identify::Identification(operation.identifier, plain).key(); identity && identity->keyed)
            keys.push_back({*std::move(identity), &operation.identifier, true});
    }
    add_earlier_names(keys, operation, request);
    for (identify::Identity& identity : identification.previous_identities(current))
        keys.push_back({std::move(identity), nullptr});
    return keys;
}

}  // namespace nebis::runtime
