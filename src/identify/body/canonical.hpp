// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"
#include "identify/body/body.hpp"
#include "identify/limits.hpp"
#include "identify/noise.hpp"
#include "nebis/error.hpp"
#include "nebis/request.hpp"
#include "nebis/store.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// The request hash: SHA-256 of the canonical request. Two requests that mean the same have the same hash, and no
/// others do. It covers:
///
/// - the method and the path as they are;
/// - the name=value pieces of the query, sorted by name, repeats in their order, without noise;
/// - the media type in lower case, and for raw bodies its charset;
/// - the headers If-*, Range, Content-Encoding, X-HTTP-Method-Override and those of `hash-headers`, sorted by name;
/// - the body, decompressed, by its kind:
///   - JSON: members sorted by the bytes of their unescaped names, strings unescaped, numbers as canonical decimal
///     text, array order kept, without noise. A member that repeats in one object is refused.
///   - Form: pairs decoded and sorted by name, repeats in their order, without noise.
///   - Multipart: name, file name, headers and content of each part, sorted by name, without noise.
///   - Empty: no byte at all. `{}` is not empty.
///   - Any other body, and one of the above that is malformed: every byte.
///
/// Scheme 2 differs in these points: it hashes compressed and multipart bodies as bytes, keeps noise in the query,
/// knows no `hash-headers`, and counts empty optional arguments. Scheme 1 also keeps the query in the order sent.
///
/// Every part is hashed with its length or a tag, so different requests cannot concatenate to the same bytes. The bytes
/// do not depend on the locale, platform or build. The caller is not hashed: it is part of the scope, in the trace id.
namespace nebis::identify {

/// The scheme of records that are compared only by key: `compare: key`, and rows adopted from a table without hashes.
inline constexpr std::uint8_t no_scheme = 0;
inline constexpr std::uint8_t first_scheme = 1;
inline constexpr std::uint8_t previous_scheme = 2;
inline constexpr std::uint8_t current_scheme = 3;

/// Is added to the scheme of a request with steps. Releases without steps do not know the sum, so they never take such
/// a record over, which would run its finished steps again.
inline constexpr std::uint8_t steps_flag = 64;
constexpr bool has_steps_flag(std::uint8_t scheme) noexcept { return (scheme & 0xF0) == steps_flag; }
constexpr std::uint8_t without_steps_flag(std::uint8_t scheme) noexcept {
    return has_steps_flag(scheme) ? static_cast<std::uint8_t>(scheme - steps_flag) : scheme;
}
inline Result<RequestHash> with_steps_flag(Result<RequestHash> hash) {
    if (hash) hash->scheme |= steps_flag;
    return hash;
}

/// The hash of a MARKED record that reserves a request's key of release 0.1.0, while the real record has another key.
/// No release supports this scheme, so an instance that finds such a record answers "try again later".
inline constexpr RequestHash reserved_key_hash{.scheme = 255};

/// Options that apply only to scheme 3.
struct HashOptions {
    std::vector<std::string> headers = {};  ///< `hash-headers`
    /// This matters because keys are derived from digests. If true, a request that schemes 2 and 3 treat alike has the
    /// same digest in both, and so keeps its key. If false, the two schemes never share a digest, so a key made with
    /// the short noise list never equals another request's key made with the long list.
    bool digest_like_scheme_2 = true;
};

struct CanonicalHash {
    RequestHash hash;
    /// The number of route parameters, query pieces, and body values that are neither null nor noise.
    std::size_t parameters = 0;
    bool same_as_scheme_2 = false;  ///< the digest is known to equal that of scheme 2
};

/// **Errors**: `rejected_input` with code "body-invalid" (a repeated member) or "body-too-large"; `unsupported` with
/// code "scheme-unknown" for a scheme of a later release: that record cannot be compared and is never a mismatch.
/// Errors never quote the request. **Time**: about 1 µs for 300 bytes of JSON, with no allocations once the thread's
/// buffers have grown.
Result<CanonicalHash> canonical_hash(const Request& request, Body& body, const NoiseFilter& noise,
                                     const HashLimits& limits, std::uint8_t scheme = current_scheme,
                                     const HashOptions& options = {});

/// True if the hash of scheme 1 or 2 covers bytes that a client changes with each retry: a multipart boundary, the gzip
/// timestamp, or noise in the query.
bool varied_before_scheme_3(const Request& request, const Body& body, const NoiseFilter& noise);

/// A value inside a document, with the state of the noise filter at that place.
struct Subtree {
    const JsonTape* tape = nullptr;
    std::uint32_t index = 0;
    NoiseFilter::Candidates candidates = 0;
    std::size_t depth = 0;
    bool may_repeat = false;  ///< its members are the fields of a form or a query
};
/// The digest of an object or array that is used as a key. **Errors**: "body-invalid".
Result<base::Digest> subtree_digest(const Subtree& value, const NoiseFilter& noise, const HashLimits& limits,
                                    const HashOptions& options);

/// SHA-256 of the inputs of the request hash, exactly as they were sent. If two requests have the same verbatim digest,
/// they have the same request hash. Retries are usually byte-identical, and this costs half as much as that hash. It is
/// never stored or compared between processes.
base::Digest verbatim_digest(const Request& request, BodyKind kind, const HashOptions& options = {});

Result<RequestHash> hash_request(const Request& request, const NoiseFilter& noise, const HashLimits& limits,
                                 std::uint8_t scheme = current_scheme);

}  // namespace nebis::identify
