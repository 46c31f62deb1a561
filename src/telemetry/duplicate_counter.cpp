// SPDX-License-Identifier: Apache-2.0
#include "telemetry/duplicate_counter.hpp"

#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "telemetry/log.hpp"

#include <algorithm>
#include <new>
#include <utility>

namespace nebis::telemetry {
namespace {

/// A long or unprintable name may be a credential, so only its digest is kept.
std::string caller_name(std::string_view name) {
    const bool plain = name.size() <= 64 && base::valid_text(name) == name &&
                       std::ranges::none_of(name, [](unsigned char c) { return c < ' '; });
    return plain ? std::string(name) : "#" + key_hash(name);
}

}  // namespace

std::string caller_label(std::string_view tenant, std::string_view principal) {
    // The Spring starter appends a line such as "x-user-id=7" to the tenant for each account in the headers.
    const bool has_accounts = tenant.find('\n') != std::string_view::npos;
    std::string label;
    while (!tenant.empty())
        if (const std::string_view line = base::next_piece(tenant, '\n'); !line.empty())
            label += caller_name(line) + "/";
    if (has_accounts && principal.empty() && !label.empty()) label.pop_back();
    return label + caller_name(principal);
}

void DuplicateCounter::count(std::string_view trace_id, std::string_view tenant, std::string_view principal) noexcept {
    constexpr std::size_t max_keys = 2'000;
    const std::lock_guard lock(mutex_);
    const int exact = exact_left_.load(std::memory_order_relaxed);
    if (exact > 0) exact_left_.store(exact - 1, std::memory_order_relaxed);
    auto found = counts_.find(trace_id);
    if (found == counts_.end()) {
        if (counts_.size() >= max_keys) return;
        try {
            found = counts_.emplace(trace_id, Count{caller_label(tenant, principal)}).first;
        } catch (const std::bad_alloc&) {
            return;
        }
    }
    found->second.duplicates += exact > 0 ? 1 : sample_one_in;
}

DuplicateCounter::Counts DuplicateCounter::take() {
    const std::lock_guard lock(mutex_);
    exact_left_.store(exact_counts, std::memory_order_relaxed);
    return std::exchange(counts_, {});
}

}  // namespace nebis::telemetry
