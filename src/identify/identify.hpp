// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/body/canonical.hpp"
#include "identify/limits.hpp"
#include "identify/noise_watch.hpp"
#include "nebis/extend.hpp"
#include "nebis/policy.hpp"
#include "nebis/request.hpp"
#include "nebis/token.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The first step of the protocol: computes a request's key, trace id and hash, which all later steps use.
namespace nebis::identify {

/// The noise with which an operation's older records may have been written; see upgrade.hpp.
struct PreviousRules {
    std::vector<std::string> noise;
    DefaultNoise default_noise = DefaultNoise::all;
    bool used_with_current_scheme = false;  ///< this release may have written records with it, too
};

/// How the requests of one operation are identified: its policy and the settings, merged.
struct IdentifyRules {
    std::string operation = {};
    KeyRule key = {};
    bool key_required = true;             ///< false: a request without a key is not protected (`Identity::keyed`)
    bool strict_key_header = false;       ///< only quoted Structured Field Strings
    std::vector<std::string> noise = {};  ///< JSON pointers, in addition to the default noise
    DefaultNoise default_noise = DefaultNoise::client_time;
    Scope scope = Scope::caller;
    bool caller_required = false;  ///< reject a request without the principal or tenant that its scope needs
    HashLimits limits = {};
    std::size_t key_min = 1;  ///< minimum length of a key from a header
    std::size_t key_max = 255;
    std::size_t public_key_min = 2;  ///< the minimum in the public scope, where short keys are easy to guess
    std::shared_ptr<const KeyGenerator> generator = {};       ///< for KeyRule::Kind::generator
    std::shared_ptr<const TokenService> tokens = {};          ///< if null, `automatic` does not look for a token
    std::optional<std::chrono::milliseconds> retention = {};  ///< tokens must not outlive it
    Compare compare = Compare::request;
    std::vector<std::string> hash_headers = {};
    std::string scope_header = {};  ///< identifies the caller of a request without a principal
    std::string caller_rule = {};
    std::string stored_operation = {};  ///< the operation's name in trace ids; empty: `operation`

    std::optional<PreviousRules> previous = {};  ///< empty: the operation has no records of an older release
    bool has_older_forms = true;                 ///< false: it was first registered with today's `RequestForms`
    bool has_steps = false;
    bool has_only_arguments = false;  ///< no request has a client's key
};

/// Hex SHA-256 of the settings that decide which requests share a record: key rule, scope rule and noise. Unrelated
/// settings are left out, so that instances of different releases agree.
std::string rule_digest(const IdentifyRules& rules);

/// What identifies one request.
struct Identity {
    std::string key = {};       ///< as the client gave it or the rule made it. Never log it.
    std::string trace_id = {};  ///< stored form of scope, operation and key
    RequestHash hash = {};
    bool keyed = true;  ///< false: there is no key and none is required; the other members are empty
    KeyRule::Kind source = KeyRule::Kind::automatic;  ///< where the key came from; never `automatic` if keyed
};

class Identification;

/// **Threads**: safe, because it is immutable. Copies share their state.
class Identifier {
public:
    /// **Errors**: `misconfigured`: an operation name outside [A-Za-z0-9._:/{} -]{1,64}, a key expression that doesn't
    /// parse (the message has its column), a bad pointer, no generator or token service where the rule needs one,
    /// tokens that outlive the record.
    static Result<Identifier> make(IdentifyRules rules);

    /// **Errors**: `rejected_input`, by code: "key-missing", "key-invalid", "body-invalid", "body-too-large",
    /// "caller-missing", "token-unknown", "token-forged", "token-foreign", "token-expired". Also any error that a
    /// KeyGenerator returns, or `unavailable` with "key-generator-failed" if it throws. Errors never quote the key,
    /// token or body.
    Result<Identity> identify(const Request& request) const;

    /// The request hash under another scheme, for a record written with it. **Errors**: `unsupported`, code
    /// "scheme-unknown". Under `no_scheme` all requests are equal.
    Result<RequestHash> hash(const Request& request, std::uint8_t scheme = current_scheme) const;

    /// The hash to compare with a record's hash. Returns `stored` if the record may belong to this request under any
    /// scheme or noise, and otherwise a different hash of the same scheme. **Errors**: as `hash`.
    Result<RequestHash> hash_like(const Request& request, const RequestHash& stored) const;
    /// True if records of the current scheme may have been written with other noise, so that a hash which differs from
    /// ours needs `hash_like` before it counts as a mismatch.
    bool has_other_noise() const noexcept;
    /// The request's hash with that other noise; empty if there is none.
    std::optional<RequestHash> hash_with_other_noise(const Request& request, std::uint8_t scheme) const;
    /// For a record found under one of `Identification::previous_identities`: the hash that the request uses with that
    /// key. Empty if the record only reserves the key, or has the current scheme and belongs to another request.
    std::optional<RequestHash> hash_under_previous_key(const Request& request, const Record& record) const;

    std::string rule_digest() const { return identify::rule_digest(rules()); }

    /// Warnings about fields and headers in the key rule that probably change with each retry. Used by `nebis lint` and
    /// at start-up.
    std::vector<std::string> warnings() const;

    /// Names after '#' in the key expression ("request"); empty for other rules. See `check_roots`.
    std::vector<std::string> roots() const;

    const IdentifyRules& rules() const noexcept;

private:
    friend class Identification;
    struct State;
    explicit Identifier(std::shared_ptr<const State> state) : state_(std::move(state)) {}
    std::shared_ptr<const State> state_;
};

/// `Identifier::identify` split into two steps, for callers that may be able to skip the hash once they have the key.
/// **Lifetime**: the identifier and the request must outlive it.
class Identification {
public:
    Identification(const Identifier& identifier, const Request& request);

    /// Computes the identity without its hash. **Errors**: as `Identifier::identify`.
    Result<Identity> key();
    /// Call it after `key`. **Errors**: as `Identifier::identify`.
    Result<RequestHash> hash();
    /// True if the hash is already computed, for example by `key`, so `hash` costs nothing.
    bool hashed() const noexcept { return made_.has_value() && made_->hash.scheme == scheme(); }
    /// The scheme that `hash` uses, without `steps_flag`.
    std::uint8_t scheme() const noexcept;
    /// See `verbatim_digest`.
    base::Digest verbatim() const;

    /// The other keys that this request has in earlier releases, or in this release with the previous noise. Empty for
    /// most requests. The identities have no hash. Call it after `key`.
    std::vector<Identity> previous_identities(const Identity& current) const;
    /// The one of those that the request has from its arguments or content alone, without its `RequestForms`. It is
    /// returned even if the operation has no older forms.
    std::optional<Identity> content_identity(const Identity& current) const;

    Body& body() noexcept { return body_; }

    /// See `NoiseWatch::examine`. Call it after `key`.
    std::vector<std::string> look_for_noise(NoiseWatch& watch, const Identity& identity);

private:
    friend class Identifier;
    Identification(const Identifier::State& state, const Request& request, std::uint8_t key_scheme);
    Result<CanonicalHash> canonical(std::uint8_t scheme);
    Result<CanonicalHash> hash_received(const Request& received);
    Result<std::string> all_parameters();
    /// Replaces the current scheme by `received_scheme` if the request has that form.
    std::uint8_t scheme_for_request(std::uint8_t configured) const noexcept;
    std::vector<Identity> identities_of_older_forms(const Identity& current) const;

    const Identifier::State& state_;
    const Request& request_;
    std::uint8_t key_scheme_;
    KeyRule::Kind source_ = KeyRule::Kind::automatic;
    Body body_;  ///< parsed once
    std::optional<CanonicalHash> made_ = {};
};

/// Returns `request.request_id` if it has 1 to 128 visible ASCII characters. Otherwise derives an id from the trace id,
/// which is the same for every retry. The id is only for tracing and never identifies a record.
std::string request_id_for(const Request& request, const Identity& identity);

/// An unknown name after '#' in a key expression, and the names that are allowed.
struct UnknownRoot {
    std::string name;
    std::vector<std::string_view> known;
};
/// Checks the variable names in the key expression before any request arrives. `arguments` names the arguments of a
/// wrapped callable, and is null if the requests are not function calls. **Lifetime**: `known` refers to `arguments`.
std::optional<UnknownRoot> check_roots(const std::vector<std::string>& roots,
                                       const std::vector<std::string>* arguments);
inline std::optional<UnknownRoot> check_roots(const Identifier& identifier, const std::vector<std::string>* arguments) {
    return check_roots(identifier.roots(), arguments);
}

}  // namespace nebis::identify
