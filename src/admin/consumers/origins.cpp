// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/origins.hpp"

#include "base/digest.hpp"
#include "base/number.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/fleet_checks.hpp"

#include <algorithm>
#include <mutex>

namespace nebis::admin {
namespace {

/// It is stored, and never 0.
std::uint64_t origin_number(std::string_view name) {
    std::uint64_t number = 1;
    const base::Digest digest = base::sha256(name);
    for (const unsigned char byte : std::span(digest).first(7)) number = number << 8 | byte;
    return number;
}

/// The first origin under each of the operation's previous names; 0 for a name that had none.
Result<std::vector<std::uint64_t>> read_earlier_first_origins(const runtime::OperationState& state) {
    std::vector<std::uint64_t> numbers(state.previous_names.size());
    runtime::AdminClient& table = *state.shards.first().admin;
    for (std::size_t i = 0; i < numbers.size() && table.supported(); ++i) {
        const std::string name = runtime::first_origin_name(state.previous_names[i].rules().stored_operation);
        const auto stored =
            table.run([&](AdminSession& session, Deadline deadline) { return session.key_rule(name, deadline); });
        if (!stored) return stored.error();
        numbers[i] = base::parse_number<std::uint64_t>(stored->value_or("")).value_or(0);
    }
    return numbers;
}

}  // namespace

Result<void> register_origin(const Engine& engine, const Operation& operation, std::string_view name) {
    runtime::OperationState& state = *operation.state();
    const runtime::EngineContext& context = *engine.core()->context();
    const std::lock_guard lock(state.origins_mutex);
    // Without the guard, the store need not have the table for this.
    if (state.first_origin != 0 || !context.settings.key_rule_guard ||
        state.settings.enforcement != Enforcement::enforce)
        return {};
    auto earlier = read_earlier_first_origins(state);
    if (!earlier) return std::move(earlier).error();
    const auto inherited = std::ranges::find_if(*earlier, [](std::uint64_t number) { return number != 0; });
    const std::uint64_t proposed = inherited == earlier->end() ? origin_number(name) : *inherited;
    const auto agreed = runtime::agree_on_first_origin(context, *state.shards.first().store, state.stored_name,
                                                       std::to_string(proposed));
    if (!agreed) return agreed.error();
    const std::uint64_t first = base::parse_number<std::uint64_t>(*agreed).value_or(0);
    std::ranges::replace(*earlier, std::uint64_t{0}, first);
    state.earlier_first_origins = *std::move(earlier);
    state.first_origin = first;
    return {};
}

bool has_keys_per_caller(const Operation& operation) noexcept {
    return operation.state()->settings.scope == Scope::caller;
}

std::optional<identify::RequestForms::Origin> origin_of(const Operation& operation, std::string_view name,
                                                        bool redelivered) {
    const std::uint64_t first = operation.state()->first_origin;
    if (first == 0 || name.empty()) return std::nullopt;
    const std::uint64_t own = origin_number(name);
    const auto name_beside = [&](std::uint64_t number) { return number == own ? std::string() : std::string(name); };
    identify::RequestForms::Origin origin{name_beside(first), redelivered};
    for (const std::uint64_t earlier : operation.state()->earlier_first_origins)
        origin.earlier_names.push_back(name_beside(earlier));
    return origin;
}

bool is_further_origin(const Operation& operation, std::string_view name) {
    const std::uint64_t first = operation.state()->first_origin;
    return !name.empty() && origin_number(name) != (first != 0 ? first : origin_number("/"));
}

}  // namespace nebis::admin
