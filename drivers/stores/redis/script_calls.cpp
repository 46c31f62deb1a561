// SPDX-License-Identifier: Apache-2.0
#include "script_calls.hpp"

#include "base/digest.hpp"
#include "payload/response_format.hpp"
#include "row.hpp"
#include "scripts.hpp"

#include <algorithm>
#include <utility>

namespace nebis::redis::records {
namespace {

/// The longest lease or retention. It keeps sums of times within the range where Lua numbers are exact.
constexpr std::int64_t longest_span = 1'000'000'000'000'000;
std::uint64_t span_of(std::int64_t millis) {
    return static_cast<std::uint64_t>(std::clamp<std::int64_t>(millis, 0, longest_span));
}
std::string_view bytes_of(const Owner& owner) { return base::as_text(owner.bytes); }
std::string flag(bool on) { return on ? "1" : "0"; }
std::uint64_t number_of(RecordStatus status) { return static_cast<std::uint64_t>(status); }

constexpr std::size_t asked_bytes = 64;  // reserved for one row's packed parameters

}  // namespace

Call begin_call(const Names& names, std::size_t bucket) {
    return {&Scripts::all().begin,
            {names.leases(bucket), names.expiries(bucket), names.floor(bucket), names.unknowns(bucket)},
            {}};
}

Call finish_call(const Names& names, std::size_t bucket) {
    return {&Scripts::all().finish, {names.leases(bucket), names.expiries(bucket), names.unknowns(bucket)}, {}};
}

void add_row(Call& call, const Names& names, const BeginRequest& one, std::string_view member) {
    Packed asked(asked_bytes);
    asked.number(number_of(one.status), 1).number(span_of(one.lease_millis), 8);
    asked.number(span_of(one.retention_millis), 8).number(span_of(one.unknown_retention_millis), 8);
    asked.number(static_cast<std::uint64_t>(one.not_after), 8);
    asked.flag(one.take_over_lease).flag(one.take_over_unknown).flag(one.lapse);
    call.keys.push_back(names.row(member));
    call.arguments.push_back(asked.take());
    call.arguments.push_back(begun_row(one, member));
}

void add_row(Call& call, const Names& names, const FinishRequest& one, std::string_view member) {
    Packed asked(asked_bytes);
    asked.number(one.version, 8).bytes(bytes_of(one.owner)).bytes(bytes_of(one.new_owner.value_or(one.owner)));
    asked.number(number_of(one.status), 1).number(span_of(one.retention_millis), 8).number(one.outcome_ref.size(), 4);
    asked.flag(one.from_processing).flag(one.from_unknown).flag(one.from_marked);
    call.keys.push_back(names.row(member));
    call.arguments.push_back(asked.take());
    call.arguments.push_back(one.response ? payload::encode_response(*one.response) : std::string());
    call.arguments.back().insert(0, one.outcome_ref);
}

Call renew_call(const Names& names, const RenewRequest& one) {
    const std::string member = member_of(one.trace_id);
    return {&Scripts::all().renew,
            {names.row(member), names.leases(names.bucket_of(member))},
            {std::to_string(one.version), std::string(bytes_of(one.owner)), std::to_string(span_of(one.lease_millis)),
             flag(one.ask)}};
}

Call find_call(const Names& names, std::string_view member) { return {&Scripts::all().find, {names.row(member)}, {}}; }

Call purge_call(const Names& names, std::string_view trace_id, std::uint64_t version) {
    const std::string member = member_of(trace_id);
    const std::size_t bucket = names.bucket_of(member);
    return {&Scripts::all().purge,
            {names.row(member), names.leases(bucket), names.expiries(bucket), names.unknowns(bucket)},
            {std::to_string(version)}};
}

Call lapse_call(const Names& names, const std::string& member, const RecoverRequest& request, StoreMillis horizon) {
    const std::size_t bucket = names.bucket_of(member);
    return {
        &Scripts::all().lapse,
        {names.row(member), names.leases(bucket), names.unknowns(bucket)},
        {std::to_string(span_of(request.min_age_millis)), std::string(request.own_instance), std::to_string(horizon)}};
}

Call clean_call(const Names& names, const std::string& member) {
    return {&Scripts::all().clean, {names.row(member), names.expiries(names.bucket_of(member))}, {}};
}

Call due_call(std::string index, std::size_t pass_over, std::size_t limit) {
    return {&Scripts::all().due, {std::move(index)}, {std::to_string(pass_over), std::to_string(limit)}};
}

Call open_call(const Names& names, std::size_t bucket, std::size_t limit) {
    return {&Scripts::all().open,
            {names.leases(bucket), names.unknowns(bucket), names.expiries(bucket)},
            {std::to_string(limit)}};
}

Call count_call(const Names& names, std::string index, RecordStatus status, std::span<const std::string> members) {
    Call call{&Scripts::all().count, {std::move(index)}, {std::to_string(number_of(status))}};
    for (const auto& member : members) call.keys.push_back(names.row(member));
    return call;
}

Call rule_call(const Names& names, std::string_view operation, std::string_view digest, bool accept) {
    return {&Scripts::all().rule, {names.rule(operation)}, {std::string(digest), flag(accept)}};
}

Call layout_call(const Names& names) {
    return {&Scripts::all().rule, {names.layout()}, {std::to_string(names.buckets()), flag(false)}};
}

Call now_call(const Names& names) { return {&Scripts::all().now, {names.floor(0)}, {}}; }

Call probe_call(const Names& names, std::size_t bucket) { return {&Scripts::all().probe, {names.probe(bucket)}, {}}; }

Call settings_call(const Names& names, std::size_t bucket) {
    return {&Scripts::all().settings, {names.floor(bucket)}, {}};
}

}  // namespace nebis::redis::records
