// SPDX-License-Identifier: Apache-2.0
#include "names.hpp"

#include "base/digest.hpp"

namespace nebis::redis::records {
namespace {

constexpr std::string_view digits = "0123456789abcdef";

}  // namespace

std::string member_of(std::string_view trace_id) { return base::to_hex(base::sha256(trace_id)); }

Names::Names(const std::string& prefix, const std::string& table, std::size_t buckets)
    : prefix_(prefix + "idempotent:") {
    for (std::size_t bucket = 0; bucket < buckets; ++bucket)
        tags_.push_back(":{" + table + ':' + digits[bucket / 16] + digits[bucket % 16] + '}');
}

std::size_t Names::bucket_of(std::string_view member) const noexcept {
    return (digits.find(member[0]) * 16 + digits.find(member[1])) % buckets();
}

bool Names::is_member_of(std::size_t bucket, std::string_view text) const noexcept {
    return text.size() == 64 && text.find_first_not_of(digits) == std::string_view::npos && bucket_of(text) == bucket;
}

std::string Names::rule(std::string_view operation) const {
    const std::string member = member_of(operation);
    return name("rule", bucket_of(member), member);
}

std::string Names::shared(std::string_view kind, std::string_view member) const {
    return std::string(prefix_).append(kind).append(member.empty() ? ":{admin}" : ":{admin}:").append(member);
}

std::string Names::name(std::string_view kind, std::size_t bucket, std::string_view member) const {
    std::string out;
    out.reserve(prefix_.size() + kind.size() + tags_[bucket].size() + 1 + member.size());
    out.append(prefix_).append(kind).append(tags_[bucket]);
    if (!member.empty()) out.append(1, ':').append(member);
    return out;
}

}  // namespace nebis::redis::records
