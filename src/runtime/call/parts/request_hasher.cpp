// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/request_hasher.hpp"

#include "base/coverage_point.hpp"

#include <utility>

namespace nebis::runtime {

std::optional<Error> RequestHasher::adopt_scheme(const BeginOutcome& outcome) {
    NEBIS_COVER("hashed again under the row's scheme");
    if (!ctx_.request || scheme_changes_++ > 0)
        return Error(ErrorKind::unavailable, "the record's hash scheme changed again while the request was compared");
    const RequestHash stored = outcome.record ? outcome.record->request_hash : RequestHash{};
    auto hash = ctx_.operation->identifier.hash_like(*ctx_.request, stored);
    if (!hash) return std::move(hash).error();
    hash_ = *hash;
    return std::nullopt;
}

bool RequestHasher::make_comparable(const RequestHash& stored) {
    const identify::Identifier& identifier = ctx_.operation->identifier;
    if (!ctx_.request || stored == hash_) return true;
    if (stored.scheme == hash_.scheme && !identifier.has_other_noise()) return true;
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

std::optional<Error> RequestHasher::reset() {
    auto hash = identify::Identification(ctx_.operation->identifier, *ctx_.request).hash();
    if (!hash) return std::move(hash).error();
    hash_ = *hash;
    scheme_changes_ = 0;
    return std::nullopt;
}

}  // namespace nebis::runtime
