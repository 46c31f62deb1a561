// SPDX-License-Identifier: Apache-2.0
// Apart from the dispatcher, because the C API needs it without a server.
#include "base/rules/route_rules.hpp"
#include "dispatcher.hpp"
#include "headers.hpp"
#include "problems.hpp"

namespace nebis::http {

Presentation presentation_from(const Engine& engine, const ServerOptions& options) {
    if (options.presentation) return *options.presentation;
    Presentation presentation = presentation_of(engine);
    if (presentation.documentation_url.empty()) presentation.documentation_url = options.documentation_path;
    return presentation;
}

Presentation presentation_of(const Engine& engine) {
    Presentation presentation;
    presentation.documentation_url = engine.setting("http.documentation-url");
    if (auto name = engine.setting("http.replayed-header"); !name.empty())
        presentation.replayed_header = std::move(name);
    const bool cors = !engine.setting("http.cors.allowed-origins").empty();
    const std::string replay_headers = engine.setting("http.replay-headers");
    for (const auto name : list_items(replay_headers))
        if (!cors || !is_cors_header(name)) presentation.replay_headers.emplace_back(name);
    presentation.in_progress_status = std::stoi(engine.setting("http.in-progress-status"));
    presentation.mismatch_status = std::stoi(engine.setting("http.mismatch-status"));
    return presentation;
}

Presentation for_operation(Presentation presentation, const Operation& operation) {
    if (!base::asks_resolver(operation)) return presentation;
    presentation.certainty = [usual = std::move(presentation.certainty)](const Reply& reply) {
        const Certainty certainty = usual ? usual(reply) : certainty_with_retry_after(reply);
        const bool is_in_doubt = reply.status == 500 && certainty == Certainty::done && !stated_outcome(reply.headers);
        return is_in_doubt ? Certainty::unknown : certainty;
    };
    return presentation;
}

}  // namespace nebis::http
