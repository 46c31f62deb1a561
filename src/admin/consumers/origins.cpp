// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/origins.hpp"

#include "base/digest.hpp"
#include "base/number.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/fleet_checks.hpp"

namespace nebis::admin {
namespace {

/// It is stored, and never 0.
std::uint64_t origin_number(std::string_view name) {
    std::uint64_t number = 1;
    const base::Digest digest = base::sha256(name);
    for (const unsigned char byte : std::span(digest).first(7)) number = number << 8 | byte;
    return number;
}

}  // namespace

Result<void> register_origin(const Engine& engine, const Operation& operation, std::string_view name) {
    runtime::OperationState& state = *operation.state();
    const runtime::EngineContext& context = *engine.core()->context();
    // Without the guard, the store need not have the table for this.
    if (state.first_origin != 0 || !context.settings.key_rule_guard ||
        state.settings.enforcement != Enforcement::enforce)
        return {};
    const auto first = runtime::agree_on_first_origin(context, *state.shards.first().store, state.stored_name,
                                                      std::to_string(origin_number(name)));
    if (!first) return first.error();
    state.first_origin = base::parse_number<std::uint64_t>(*first).value_or(0);
    return {};
}

bool has_keys_per_caller(const Operation& operation) noexcept {
    return operation.state()->settings.scope == Scope::caller;
}

std::optional<identify::RequestForms::Origin> origin_of(const Operation& operation, std::string_view name,
                                                        bool redelivered) {
    const std::uint64_t first = operation.state()->first_origin;
    if (first == 0 || name.empty()) return std::nullopt;
    return identify::RequestForms::Origin{first == origin_number(name) ? std::string() : std::string(name),
                                          redelivered};
}

}  // namespace nebis::admin
