// SPDX-License-Identifier: Apache-2.0
#include "outcomes/receipts.hpp"
#include "proxy/shared.hpp"
#include "setup/setup.hpp"

namespace nebis::gateway {

std::string Shared::metrics(const Setup& setup) const {
    std::string out = setup.engine->metrics(), name;
    const auto family = [&](const char* suffix, const char* type, const char* help) {
        name = std::string("nebis_gateway_") + suffix;
        out += "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n";
    };
    const auto sample = [&](std::uint64_t value, const std::string& label = {}, const std::string& word = {}) {
        out += name + (label.empty() ? "" : "{" + label + "=\"" + word + "\"}") + " " + std::to_string(value) + "\n";
    };
    family("connections", "gauge", "Open client connections.");
    sample(connections);
    family("buffered_bytes", "gauge", "Bodies of protected requests in memory.");
    sample(buffered_bytes);
    family("memory_bytes", "gauge", "What connections, bodies and responses count against the memory limit.");
    sample(memory->used);
    family("memory_limit_bytes", "gauge", "That limit.");
    sample(memory->limit());
    family("waiting_requests", "gauge", "Requests that wait for capacity.");
    std::size_t waiting_for_memory = 0;
    for (const Use use : all_uses) waiting_for_memory += memory->waiting(use).requests;
    const auto word_of = [](Limit limit) { return std::string(limit_words[std::to_underlying(limit)]); };
    sample(waiting_for_memory, "limit", word_of(Limit::memory));
    sample(queued_requests, "limit", word_of(Limit::upstream_requests));
    family("refusals_total", "counter", "Requests and connections that were refused for lack of capacity.");
    for (std::size_t i = 0; i < limit_words.size(); ++i)
        sample(refusals.count(static_cast<Limit>(i)), "limit", std::string(limit_words[i]));
    family("dropped_clients_total", "counter", "Slow clients that were dropped to free memory.");
    sample(refusals.dropped_clients());
    family("requests_total", "counter", "Requests by the class of their response.");
    for (std::size_t i = 0; i < responses.size(); ++i)
        sample(responses[i], "class", i == 0 ? "none" : std::to_string(i) + "xx");
    family("upstream_failures_total", "counter", "Requests that got no complete response from the upstream.");
    constexpr std::array kinds{"unreachable", "broken", "broken_reused", "timeout"};
    for (std::size_t i = 0; i < kinds.size(); ++i) sample(upstream_failures[i], "kind", kinds[i]);
    family("differing_deliveries_total", "counter",
           "Webhook deliveries that have the key of an earlier one, but differ from it.");
    sample(differing_deliveries);
    const auto of = [](const Route& route, const char* label) { return "operation=\"" + route.name + "\"," + label; };
    family("receipts_total", "counter", "What receipts have decided, and why they could not.");
    for (const Route& route : setup.routes)
        for (std::size_t i = 0; route.receipts && i < receipt::finding_words.size(); ++i)
            sample(route.receipts->count(static_cast<receipt::Finding>(i)), of(route, "result"),
                   std::string(receipt::finding_words[i]));
    family("redelivery_window_seconds", "gauge",
           "How long a webhook's provider redelivers by itself; 0: not at all, or not known.");
    for (const Route& route : setup.routes)
        if (route.webhook)
            sample(static_cast<std::uint64_t>(route.webhook->redelivery_window.count()), of(route, "provider"),
                   std::string(route.webhook->name));
    family("reloads_total", "counter", "Reloads of the configuration.");
    sample(reloads, "result", "ok");
    sample(failed_reloads, "result", "failed");
    family("last_reload_successful", "gauge", "0 if the last reload failed.");
    sample(last_reload_succeeded ? 1 : 0);
    family("access_log_dropped_total", "counter", "Access log lines that could not be written.");
    sample(access_log.dropped());
    return out;
}

}  // namespace nebis::gateway
