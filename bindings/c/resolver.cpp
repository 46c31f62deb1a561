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
    const RequestView request(duplicate);
    const std::string terminated_key(key);
    nebis_question question = question_about(terminated_key, duplicate.principal, duplicate.tenant);
    question.request = &request.shown;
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
    question.provider_key = bytes_of(record.provider_key);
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
