// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

/// The names of the store's Redis keys.
namespace nebis::redis::records {

constexpr std::size_t most_buckets = 256;

/// Returns the SHA-256 of a key in hex. This "member" identifies the row in the indexes and ends the row's name.
std::string member_of(std::string_view trace_id);

/// Builds names of the form `<prefix>idempotent:<kind>:{<table>:<bucket>}`, so each bucket is in one Cluster slot.
/// The first byte of a row's member selects its bucket. No caller input appears in a name.
class Names {
public:
    /// `buckets`: 1 to `most_buckets`.
    Names(const std::string& prefix, const std::string& table, std::size_t buckets);

    std::size_t buckets() const noexcept { return tags_.size(); }
    std::size_t bucket_of(std::string_view member) const noexcept;
    /// True if `text`, read from an index, is a well-formed member of that bucket.
    bool is_member_of(std::size_t bucket, std::string_view text) const noexcept;

    std::string row(std::string_view member) const { return name("row", bucket_of(member), member); }
    std::string leases(std::size_t bucket) const { return name("leases", bucket); }
    std::string expiries(std::size_t bucket) const { return name("expiries", bucket); }
    std::string unknowns(std::size_t bucket) const { return name("unknowns", bucket); }
    std::string floor(std::size_t bucket) const { return name("floor", bucket); }
    std::string rule(std::string_view operation) const;
    std::string layout() const { return name("buckets", 0); }  ///< holds the table's number of buckets
    std::string probe(std::size_t bucket) const { return name("probe", bucket); }  ///< for the start-up privilege check
    std::string marker_prefix() const { return prefix_ + "confirm:"; }             ///< see `Confirm`
    /// `<prefix>idempotent:<kind>:{admin}`: the data of the admin session, which all tables share.
    std::string shared(std::string_view kind, std::string_view member = {}) const;

private:
    std::string name(std::string_view kind, std::size_t bucket, std::string_view member = {}) const;

    std::string prefix_;
    std::vector<std::string> tags_;
};

}  // namespace nebis::redis::records
