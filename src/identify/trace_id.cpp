// SPDX-License-Identifier: Apache-2.0
#include "identify/trace_id.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"

namespace nebis::identify {
namespace {

constexpr char separator = '|';

bool is_clean(std::string_view text) noexcept {
    // Some databases ignore trailing spaces, and readers overlook spaces at either end.
    if (text.starts_with(' ') || text.ends_with(' ')) return false;
    return base::is_printable(text);
}

bool is_clean_part(std::string_view text) noexcept { return is_clean(text) && text.find(separator) == text.npos; }

/// Five parts, so it never equals the digest of a trace id or of a lock's name.
std::string step_digest(std::string_view use, std::string_view of, std::string_view step, std::string_view item) {
    std::string framed;
    for (const std::string_view part : {std::string_view("step"), use, of, step, item})
        base::append_framed(framed, part);
    return base::to_hex(base::sha256(framed));
}

}  // namespace

std::string make_step_trace_id(std::string_view run, std::string_view step, std::string_view item) {
    return std::string(hashed_tag) + step_digest("record", run, step, item);
}

std::string make_step_key(std::string_view parent_trace_id, std::string_view step, std::string_view item) {
    return step_digest("key", parent_trace_id, step, item).substr(0, 32);
}

std::string make_trace_id(std::string_view tenant, std::string_view principal, std::string_view operation,
                          std::string_view key) {
    const std::size_t size = tenant.size() + principal.size() + operation.size() + key.size() + 3;
    if (size <= max_trace_id && is_clean_part(tenant) && is_clean_part(principal) && is_clean_part(operation) &&
        is_clean(key) && !tenant.starts_with(hashed_tag) && !key.starts_with(hashed_tag)) {
        std::string id(size, separator);
        std::size_t at = 0;
        for (const std::string_view part : {tenant, principal, operation, key})
            at += part.copy(id.data() + at, part.size()) + 1;
        return id;
    }
    std::string framed;
    for (const std::string_view part : {tenant, principal, operation, key}) base::append_framed(framed, part);
    return std::string(hashed_tag) + base::to_hex(base::sha256(framed));
}

std::string make_lock_name(std::string_view table_id, std::string_view trace_id) {
    std::string framed;  // two parts, so it never equals the four parts of a trace id
    for (const std::string_view part : {table_id, trace_id}) base::append_framed(framed, part);
    return std::string(hashed_tag) + base::to_hex(base::sha256(framed));
}

}  // namespace nebis::identify
