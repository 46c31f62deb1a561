// SPDX-License-Identifier: Apache-2.0
#include "extensions.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>

namespace nebis::plugins {
namespace {

std::string message_of(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& exception) {
        return exception.what();
    } catch (...) {
        return {};
    }
}

nebis_outcome c_outcome(Outcome outcome) {
    if (outcome == Outcome::in_progress) return NEBIS_OUTCOME_IN_PROGRESS;
    return outcome == Outcome::outcome_unknown ? NEBIS_OUTCOME_UNKNOWN : NEBIS_OUTCOME_DUPLICATE;
}

}  // namespace

Extensions::~Extensions() {
    if (table_.close) table_.close(state_);
}

Result<std::string> Extensions::generate(const Request& request) const {
    Host host(settings_, &request);
    const nebis_status status = table_.generate_key(state_, &host, host.request());
    if (host.broken || (status != NEBIS_OK && status != NEBIS_INVALID))
        return Error(ErrorKind::unavailable, "the key generator failed" + (host.error.empty() ? "" : ": " + host.error))
            .with_code("key-generator-failed");
    if (status == NEBIS_OK) return std::move(host.key);
    if (host.error.empty() && host.lookup_error) return *std::move(host.lookup_error);
    return Error(ErrorKind::rejected_input, host.error.empty() ? "the request has no key" : host.error)
        .with_code("key-missing");
}

Response Extensions::produce(const DuplicateInfo& duplicate, const Request& request) const {
    Host host(settings_, &request);
    const std::string operation(duplicate.operation);
    const nebis_duplicate given{bytes_of(operation), c_outcome(duplicate.outcome), duplicate.retry_after_millis,
                                host.request()};
    if (table_.produce_response(state_, &host, &given) != NEBIS_OK || host.broken || !host.response)
        throw std::runtime_error("the plug-in produced no response");  // the engine then refuses the duplicate
    return *std::move(host.response);
}

Certainty Extensions::classify(std::exception_ptr failure, std::string_view type_name) const {
    Host host(settings_, nullptr);
    const std::string type(type_name), message = message_of(failure);
    const nebis_failure given{bytes_of(type), bytes_of(message)};
    const nebis_certainty certainty = table_.classify_exception(state_, &host, &given);
    if (host.broken) return Certainty::unlisted;
    switch (certainty) {
        case NEBIS_DONE: return Certainty::done;
        case NEBIS_NOT_EXECUTED: return Certainty::not_executed;
        case NEBIS_REJECTED: return Certainty::rejected;
        case NEBIS_UNKNOWN: return Certainty::unknown;
        default: return Certainty::unlisted;
    }
}

Resolution Extensions::resolve(const Record&, Deadline) { return {}; }  // the record alone does not have the key

Resolution Extensions::resolve_for(const Record& record, const Request& duplicate, std::string_view key,
                                   Deadline deadline) {
    return ask(record, std::string(key), duplicate.principal, duplicate.tenant, &duplicate, deadline);
}

Resolution Extensions::resolve_record(const RecordView& view, Deadline deadline) {
    return ask(view.record, view.key, view.caller, view.tenant, nullptr, deadline);
}

Resolution Extensions::ask(const Record& record, const std::string& key, const std::string& principal,
                           const std::string& tenant, const Request* duplicate, Deadline deadline) const {
    // A plug-in would find nothing under an empty key, and report that the effect did not happen.
    if (key.empty()) return {};
    Host host(settings_, duplicate);
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const nebis_question question{.operation = bytes_of(record.operation),
                                  .key = bytes_of(key),
                                  .principal = bytes_of(principal),
                                  .tenant = bytes_of(tenant),
                                  .fencing_token = record.version,
                                  .timeout_millis = std::max<std::int64_t>(left.count(), 1),
                                  .request = host.request(),
                                  .provider_key = bytes_of(record.provider_key)};
    const nebis_certainty certainty = table_.resolve_outcome(state_, &host, &question);
    if (host.broken) return {};
    if (certainty == NEBIS_NOT_EXECUTED) return {Resolution::Kind::did_not_happen, {}};
    if (!host.response || (certainty != NEBIS_DONE && certainty != NEBIS_REJECTED)) return {};
    return {certainty == NEBIS_DONE ? Resolution::Kind::happened : Resolution::Kind::refused,
            *std::move(host.response)};
}

}  // namespace nebis::plugins
