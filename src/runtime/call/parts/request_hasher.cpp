// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/request_hasher.hpp"

#include "base/coverage_point.hpp"
#include "identify/request_forms.hpp"

#include <utility>

namespace nebis::runtime {

std::optional<Error> RequestHasher::adopt_scheme(const BeginOutcome& outcome) {
    NEBIS_COVER("hashed again under the row's scheme");
    if (!ctx_.request || scheme_changes_++ > 0)
        return Error(ErrorKind::unavailable, "the record's hash scheme changed again while the request was compared");
    if (auto error = outcome.record ? check_steps(*outcome.record) : std::nullopt) return error;
    const RequestHash stored = outcome.record ? outcome.record->request_hash : RequestHash{};
    auto hash = ctx_.operation->identifier.hash_like(*ctx_.request, stored);
    if (!hash) return std::move(hash).error();
    hash_ = *hash;
    return std::nullopt;
}

bool RequestHasher::make_comparable(const RequestHash& stored) {
    const identify::Identifier& identifier = ctx_.operation->identifier;
    if (!ctx_.request || stored == hash_) return true;
    const bool has_other_hash = identifier.has_other_noise() || identify::has_earlier_content(*ctx_.request);
    if (stored.scheme == hash_.scheme && !has_other_hash) return true;
    auto hash = identifier.hash_like(*ctx_.request, stored);
    if (!hash) return false;
    hash_ = *hash;
    return true;
}

bool RequestHasher::try_other_noise(const BeginOutcome& outcome) {
    if (outcome.kind != BeginOutcome::Kind::mismatch || !ctx_.request || std::exchange(tried_other_noise_, true))
        return false;
    const auto hash = ctx_.operation->identifier.hash_with_other_noise(*ctx_.request, hash_.scheme);
    if (!hash || *hash == hash_) return false;
    hash_ = *hash;
    return true;
}

bool RequestHasher::differs_in_steps(const Record& record) const noexcept {
    return identify::has_steps_flag(record.request_hash.scheme) == ctx_.settings().steps.empty();
}

std::optional<Error> RequestHasher::check_steps(const Record& record) const {
    if (!differs_in_steps(record) || !ctx_.settings().steps.empty() || is_final(record.status) ||
        record.owner == ctx_.execution.owner)
        return std::nullopt;
    return Error(ErrorKind::unsupported, "code with steps has started this request, and this code has none", {},
                 "retry on an instance with the steps, or settle the request")
        .with_code("scheme-unknown");
}

std::optional<Error> RequestHasher::reset() {
    auto hash = identify::Identification(ctx_.operation->identifier, *ctx_.request).hash();
    if (!hash) return std::move(hash).error();
    hash_ = *hash;
    scheme_changes_ = 0;
    return std::nullopt;
}

}  // namespace nebis::runtime
