// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/nebis.h"

#include <gmock/gmock.h>

#include <memory>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

/// The C API as a C++ test uses it.
namespace nebis::test::c {

inline nebis_bytes bytes(std::string_view text) { return {text.data(), text.size()}; }
inline std::string text(nebis_bytes bytes) { return {bytes.data, bytes.size}; }

inline std::string taken(char* given) {
    const std::unique_ptr<char, void (*)(char*)> owned(given, nebis_free);
    return given != nullptr ? given : "";
}

inline void must(nebis_status status) {
    if (status != NEBIS_OK) throw std::runtime_error(nebis_last_error());
}

inline nebis_result result(std::string_view body, nebis_certainty certainty = NEBIS_DONE) {
    nebis_result made{};
    made.size = sizeof(made);
    made.certainty = certainty;
    made.response.body = bytes(body);
    return made;
}

using Call = std::unique_ptr<nebis_call, void (*)(nebis_call*)>;

inline nebis_request request_for(std::string_view key, std::string_view body = "{}") {
    nebis_request request{};
    request.size = sizeof(request);
    request.key = bytes(key);
    request.body = bytes(body);
    request.arguments = 1;
    return request;
}

inline Call begin(nebis_operation* operation, const nebis_request& request) {
    nebis_call* call = nullptr;
    must(nebis_begin(operation, &request, &call));
    return {call, nebis_free_call};
}

inline Call begin(nebis_operation* operation, std::string_view key, std::string_view body = "{}") {
    return begin(operation, request_for(key, body));
}

using Record = std::unique_ptr<const nebis_record, void (*)(const nebis_record*)>;

inline Record inspect(nebis_operation* operation, std::string_view key) {
    const nebis_request request = request_for(key);
    const nebis_record* record = nullptr;
    must(nebis_inspect(operation, &request, &record));
    return {record, nebis_free_record};
}

inline std::vector<std::string> header_names(const nebis_response& response) {
    std::vector<std::string> names;
    for (const nebis_header& header : std::span(response.headers, response.header_count))
        names.push_back(text(header.name));
    return names;
}

inline bool runs(const Call& call) { return nebis_get_answer(call.get()) == nullptr; }

inline const nebis_response& http_response(const Call& call) {
    const nebis_response* response = nullptr;
    must(nebis_http_response(call.get(), &response));
    return *response;
}

inline const nebis_answer& answer(const Call& call) {
    if (runs(call)) throw std::runtime_error("the call has no answer");
    return *nebis_get_answer(call.get());
}

inline void finish(const Call& call, const nebis_result& with) { must(nebis_finish(call.get(), &with)); }

/// An engine with a queued log. `settings` are YAML lines below `nebis.idempotent`.
class Program {
public:
    explicit Program(const std::string& settings = {}, const std::string& store = "{driver: memory}") {
        const std::string yaml = "nebis:\n idempotent:\n  datasources: {primary: " + store + "}\n  " + settings + "\n";
        const nebis_options options{sizeof(options), nullptr, yaml.c_str(), nullptr,
                                    NEBIS_IGNORE_ENVIRONMENT | NEBIS_QUEUE_LOG};
        nebis_engine* opened = nullptr;
        must(nebis_open(&options, &opened));
        engine_.reset(opened);
    }

    nebis_engine* get() const { return engine_.get(); }
    void close() { engine_.reset(); }

    nebis_operation* add(std::vector<const char*> settings = {}, const char* name = "pay") const {
        settings.push_back("own-key=the order's number");
        settings.push_back(nullptr);
        nebis_operation* operation = nullptr;
        must(nebis_register(get(), name, settings.data(), &operation));
        return operation;
    }

private:
    std::unique_ptr<nebis_engine, void (*)(nebis_engine*)> engine_{nullptr, nebis_close};
};

template <class Action>
std::string error_of(const Action& action) {
    try {
        action();
    } catch (const std::runtime_error& error) {
        return error.what();
    }
    return "no error";
}

}  // namespace nebis::test::c
