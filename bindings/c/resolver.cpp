// SPDX-License-Identifier: Apache-2.0
#include "resolver.hpp"

#include "errors.hpp"
#include "handles.hpp"
#include "inputs.hpp"
#include "outputs.hpp"

struct nebis_resolution {
    std::shared_ptr<const nebis::http::Presentation> presentation;
    nebis::Resolution found = {};
};

namespace nebis::c {
namespace {

nebis_question question_about(const std::string& key, const std::string& principal, const std::string& tenant) {
    nebis_question question{};
    question.key = bytes_of(key);
    question.principal = bytes_of(principal);
    question.tenant = bytes_of(tenant);
    return question;
}

}  // namespace

Resolution CallbackResolver::resolve(const Record& /*record*/, Deadline /*deadline*/) {
    return {};  // the record alone does not have the key
}

Resolution CallbackResolver::resolve_for(const Record& record, const Request& duplicate, std::string_view key,
                                         Deadline deadline) {
    std::vector<nebis_header> headers = header_views(duplicate.headers);
    const std::vector<nebis_header> parameters = header_views(duplicate.parameters);
    nebis_bytes own_key{"", 0};
    if (!headers.empty() && view(headers.back().name) == own_key_header) {
        own_key = headers.back().value;
        headers.pop_back();
    }
    const nebis_request request{.size = sizeof(nebis_request),
                                .key = own_key,
                                .method = bytes_of(duplicate.method),
                                .path = bytes_of(duplicate.path),
                                .query = bytes_of(duplicate.query),
                                .content_type = bytes_of(duplicate.content_type),
                                .body = bytes_of(duplicate.body),
                                .headers = headers.data(),
                                .header_count = headers.size(),
                                .principal = bytes_of(duplicate.principal),
                                .tenant = bytes_of(duplicate.tenant),
                                .request_id = bytes_of(duplicate.request_id),
                                .arguments = static_cast<int>(duplicate.arguments),
                                .parameters = parameters.data(),
                                .parameter_count = parameters.size(),
                                .received = nullptr,
                                .previous_principal = {},
                                .previous_tenant = {},
                                .flags = 0,
                                .fields = nullptr,
                                .field_count = 0,
                                .message = nullptr,
                                .sender = nullptr,
                                .parent = nullptr,
                                .item = {}};
    const std::string terminated_key(key);
    nebis_question question = question_about(terminated_key, duplicate.principal, duplicate.tenant);
    question.request = &request;
    return ask(record, question, deadline);
}

Resolution CallbackResolver::resolve_record(const RecordView& view, Deadline deadline) {
    return ask(view.record, question_about(view.key, view.caller, view.tenant), deadline);
}

Resolution CallbackResolver::ask(const Record& record, nebis_question question, Deadline deadline) {
    // The program would find nothing under an empty key, and report that the effect did not happen.
    if (question.key.size == 0) return {};
    // A question that has waited for a thread beyond its deadline may be with another instance by now.
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0 || !enter()) return {};
    const std::unique_ptr<CallbackResolver, void (*)(CallbackResolver*)> entered(
        this, [](CallbackResolver* resolver) { resolver->leave(); });
    question.operation = bytes_of(record.operation);
    question.fencing_token = record.version;
    question.timeout_millis = left.count();
    nebis_resolution resolution{presentation_};
    callback_.function(callback_.context, &question, &resolution);
    return std::move(resolution.found);
}

bool CallbackResolver::enter() {
    const std::lock_guard lock(mutex_);
    if (!closed_) ++running_;
    return !closed_;
}

void CallbackResolver::leave() {
    const std::lock_guard lock(mutex_);
    if (--running_ == 0) returned_.notify_all();
}

void CallbackResolver::close() {
    std::unique_lock lock(mutex_);
    closed_ = true;
    returned_.wait(lock, [this] { return running_ == 0; });
}

}  // namespace nebis::c

nebis_status nebis_resolve(nebis_resolution* resolution, const nebis_result* result) {
    if (!resolution || !result) return nebis::c::misuse("nebis_resolve: an argument is null");
    return nebis::c::guarded([&] {
        nebis_result known{};
        if (const nebis_status status = nebis::c::read_input("nebis_resolve", result, known)) return status;
        resolution->found = nebis::c::resolution_of(known, resolution->presentation);
        return NEBIS_OK;
    });
}
