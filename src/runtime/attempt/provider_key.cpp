// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/provider_key.hpp"

#include "base/digest.hpp"
#include "payload/record_details.hpp"

namespace nebis::runtime {
namespace {

constexpr unsigned provider_kind_bits = 3;

}  // namespace

void set_provider_key_kind(Owner& owner, ProviderKeyKind kind) noexcept {
    owner.bytes[0] = static_cast<unsigned char>((owner.bytes[0] & ~provider_kind_bits) | static_cast<unsigned>(kind));
}

ProviderKeyKind provider_key_kind(const Owner& owner) noexcept {
    return static_cast<ProviderKeyKind>(owner.bytes[0] & provider_kind_bits);
}

std::string make_provider_key(std::string_view trace_id, std::string_view run) {
    constexpr std::size_t digits = 32;
    std::string framed;  // three parts, unlike those of trace ids, locks and steps
    for (const std::string_view part : {std::string_view("provider"), trace_id, run}) base::append_framed(framed, part);
    return base::to_hex(base::sha256(framed)).substr(0, digits);
}

std::string derived_provider_key(std::string_view trace_id, const Owner& owner, std::uint32_t attempts) {
    const ProviderKeyKind kind = provider_key_kind(owner);
    const bool outlasts_record = kind == ProviderKeyKind::constant || (kind == ProviderKeyKind::named && attempts == 1);
    return make_provider_key(trace_id, outlasts_record ? std::string() : base::to_hex(owner.bytes));
}

std::string provider_key_of(const Record& record, const payload::RecordDetails& details) {
    if (is_final(record.status)) return {};
    if (!details.parent.trace_id.empty()) return details.key;
    if (!details.steps.run.empty()) return make_provider_key(record.trace_id, details.steps.run);
    if (!details.provider_key.empty()) return details.provider_key;
    return derived_provider_key(record.trace_id, record.owner, record.attempts);
}

}  // namespace nebis::runtime
