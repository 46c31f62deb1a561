// SPDX-License-Identifier: Apache-2.0
#include "capacity/refusals.hpp"

#include "telemetry/telemetry.hpp"

namespace nebis::gateway {
namespace {

struct LimitText {
    std::string_view detail, hint;
};

constexpr std::string_view memory_hint =
    "raise gateway.max-buffered-bytes and the process's memory limit, or add gateways";

constexpr std::array<LimitText, limit_words.size()> limit_texts{{
    {"there are more connections than gateway.max-connections", "raise it, or add gateways"},
    {"the process is at its limit of open files", "raise its hard limit, such as with LimitNOFILE or ulimit -Hn"},
    {"the memory for connections and bodies is in use", memory_hint},
    {"all instances of the upstream stayed at max-requests", "raise it, or add instances"},
    {"too many requests wait for a caller check, a name lookup or a record lookup",
     "find the slow one: the forward-auth service, the JWK set, the name server or the store"},
}};

}  // namespace

void Refusals::add(Limit limit, std::string_view route, std::string_view detail) noexcept {
    const auto index = std::to_underlying(limit);
    ++counts_[index];
    telemetry::Event event{.level = telemetry::Level::warn,
                           .message = "a request was refused for lack of capacity",
                           .operation = route,
                           .detail = detail.empty() ? limit_texts[index].detail : detail,
                           .hint = limit_texts[index].hint};
    if (lines_[index].admit(event)) telemetry::log_of(engine_).log.write(event);
}

void Refusals::add_dropped_client(std::string_view route, std::string_view detail) noexcept {
    ++dropped_clients_;
    telemetry::Event event{.level = telemetry::Level::warn,
                           .message = "a slow client was dropped to free memory",
                           .operation = route,
                           .detail = detail,
                           .hint = memory_hint};
    if (dropped_lines_.admit(event)) telemetry::log_of(engine_).log.write(event);
}

}  // namespace nebis::gateway
