// SPDX-License-Identifier: Apache-2.0
#include "identify/identify.hpp"

#include "base/ascii.hpp"
#include "base/big_endian.hpp"
#include "base/digest.hpp"
#include "identify/body/json_pointer.hpp"
#include "identify/expression/key_expression.hpp"
#include "identify/expression/key_parts.hpp"
#include "identify/expression/key_rule_lint.hpp"
#include "identify/identifier_state.hpp"
#include "identify/key_header.hpp"
#include "identify/trace_id.hpp"
#include "identify/visitor.hpp"
#include "nebis/detail/defaults.hpp"

#include <algorithm>
#include <array>
#include <cstring>

namespace nebis::identify {
namespace {

using Kind = KeyRule::Kind;

using nebis::detail::default_key_header;
constexpr const char* token_header = "X-Idempotent-Token";

Error misconfigured(const IdentifyRules& rules, std::string message, std::string hint = {}) {
    return Error(ErrorKind::misconfigured, "operation \"" + rules.operation + "\": " + std::move(message), {},
                 std::move(hint));
}

Error no_key(std::string message) {
    return Error(ErrorKind::rejected_input, std::move(message)).with_code("key-missing");
}

bool is_operation(std::string_view name) noexcept {
    return !name.empty() && name.size() <= 64 && std::all_of(name.begin(), name.end(), [](char c) {
        return (base::lower(c) >= 'a' && base::lower(c) <= 'z') || (c >= '0' && c <= '9') ||
               std::string_view("._:/{} -").find(c) != std::string_view::npos;
    });
}

std::string_view word(Kind kind) noexcept {
    switch (kind) {
        case Kind::automatic: return "automatic";
        case Kind::header: return "header";
        case Kind::token: return "token";
        case Kind::expression: return "expression";
        case Kind::fields: return "fields";
        case Kind::all_parameters: return "all-parameters";
        case Kind::generator: return "generator";
    }
    return "";
}

std::string_view word(Scope scope) noexcept {
    switch (scope) {
        case Scope::caller: return "caller";
        case Scope::tenant: return "tenant";
        case Scope::shared: return "shared";
    }
    return "";
}

RequestHash with_binding(RequestHash hash, const Request& request) noexcept {
    constexpr std::size_t half = 16;
    if (const auto* proxied = proxied_form(request); proxied && hash.scheme == received_scheme)
        std::memcpy(hash.digest.data() + half, proxied->binding.data(), half);
    else if (!request.binding.empty())
        std::memcpy(hash.digest.data() + half, request.binding.data(), std::min(request.binding.size(), half));
    return hash;
}

/// The rule with the default header name filled in.
KeyRule completed(const KeyRule& rule) {
    if (!rule.text().empty()) return rule;
    if (rule.kind() == Kind::header) return {Kind::header, default_key_header};
    if (rule.kind() == Kind::token) return {Kind::token, token_header, rule.fields()};
    return rule;
}

/// A call's pointers start with the name of an argument, which the received body and query lack.
Result<NoiseFilter> noise_of_received_form(const IdentifyRules& rules) {
    std::vector<std::string> pointers;
    for (const std::string& pointer : rules.noise) {
        const std::size_t second = pointer.find('/', 1);
        // Without its first segment, "/argument/*" would leave out the whole request.
        if (second == std::string::npos)
            pointers.push_back(pointer);
        else if (pointer.substr(second) != "/*")
            pointers.push_back(pointer.substr(second));
    }
    for (const std::string_view name : default_noise_names(rules.default_noise))
        pointers.push_back(std::string("/").append(name));
    std::vector<std::string> query_parameters;
    for (const std::string& pointer : pointers)
        if (auto path = split_pointer(pointer); path && path->size() == 1) query_parameters.push_back(path->front());
    return NoiseFilter::make(pointers, query_parameters);
}

}  // namespace

// ---- once per operation

Result<void> Identifier::State::prepare() {
    rules.key = completed(rules.key);
    if (rules.stored_operation.empty()) rules.stored_operation = rules.operation;
    if (!is_operation(rules.operation)) {
        return Error(ErrorKind::misconfigured,
                     "an operation name must be 1 to 64 characters from A-Z a-z 0-9 . _ : / { } - and space");
    }
    if (rules.limits.max_depth == 0 || rules.limits.max_depth > 500)
        return misconfigured(rules, "the maximum body depth must be between 1 and 500");
    if (rules.key_min == 0 || rules.key_min > rules.key_max || rules.public_key_min > rules.key_max ||
        rules.key_max > max_key_bytes) {
        return misconfigured(rules, "the minimum and maximum key length are inconsistent");
    }
    if (auto prepared = prepare_key(); !prepared) return prepared;
    return prepare_noise();
}

Result<void> Identifier::State::prepare_key() {
    const Kind kind = rules.key.kind();
    if (kind == Kind::expression || (kind == Kind::automatic && !rules.key.text().empty())) {
        ParseError error;
        expression = KeyExpression::parse(rules.key.text(), error);
        if (!expression) {
            return misconfigured(rules,
                                 "key expression, column " + std::to_string(error.offset + 1) + ": " + error.message,
                                 std::move(error.hint));
        }
    }
    if (kind == Kind::fields && rules.key.fields().empty())
        return misconfigured(rules, "its list of key fields is empty");
    for (const std::string& pointer : rules.key.fields()) {
        auto path = split_pointer(pointer);
        if (!path) return misconfigured(rules, path.error().message(), path.error().hint());
        paths.push_back(std::move(*path));
    }
    if (kind == Kind::generator && !rules.generator) {
        return misconfigured(rules, "no key generator is registered as \"" + rules.key.text() + "\"",
                             "add it to Drivers::key_generators");
    }
    if (kind == Kind::token && !rules.tokens)
        return misconfigured(rules, "its key is a one-time token, but no token keys are set",
                             "set token.keys.<id>.secret-file");
    if (rules.tokens && rules.retention && (kind == Kind::token || kind == Kind::automatic)) {
        if (auto fits = rules.tokens->check_retention(*rules.retention); !fits) {
            return misconfigured(rules, fits.error().message(), fits.error().hint());
        }
    }
    return {};
}

Result<void> Identifier::State::prepare_noise() {
    // A pointer with one segment names a query parameter too. The long built-in list applies to bodies only.
    std::vector<std::string> query_parameters;
    if (rules.default_noise != DefaultNoise::none)
        query_parameters.emplace_back(default_noise_names(DefaultNoise::client_time).front());
    for (const std::string& pointer : rules.noise)
        if (auto path = split_pointer(pointer); path && path->size() == 1) query_parameters.push_back(path->front());

    const auto filter = [&](std::string_view prefix) {
        std::vector<std::string> pointers = rules.noise;
        for (const std::string_view name : default_noise_names(rules.default_noise))
            pointers.push_back(std::string(prefix).append(name));
        return NoiseFilter::make(pointers, query_parameters);
    };
    auto body = filter("/"), arguments = filter("/*/");
    if (!body) return misconfigured(rules, body.error().message(), body.error().hint());
    body_noise = std::move(*body);
    argument_noise = std::move(*arguments);
    auto received = noise_of_received_form(rules);
    if (!received) return misconfigured(rules, received.error().message(), received.error().hint());
    received_noise = std::move(*received);
    hash_options.headers = rules.hash_headers;
    hash_options.digest_like_scheme_2 = rules.default_noise == DefaultNoise::all && rules.hash_headers.empty();

    if (!rules.previous || rules.previous->default_noise == rules.default_noise) return {};
    IdentifyRules before = rules;
    before.noise = rules.previous->noise;
    before.default_noise = rules.previous->default_noise;
    before.previous.reset();
    auto made = Identifier::make(std::move(before));
    if (!made) return std::move(made).error();
    other_noise = *std::move(made);
    return {};
}

Result<Identifier> Identifier::make(IdentifyRules rules) {
    auto state = std::make_shared<State>();
    state->rules = std::move(rules);
    if (auto prepared = state->prepare(); !prepared) return std::move(prepared).error();
    return Identifier(std::move(state));
}

// ---- once per request

Result<void> Identifier::State::check_caller(const Request& request) const {
    if (!rules.caller_required) return {};
    if (rules.scope == Scope::caller && request.principal.empty()) {
        if (!rules.scope_header.empty()) {
            const auto header = request.header(rules.scope_header);
            if (!header || (*header != nullptr && !base::trim(**header).empty())) return {};
        }
        return Error(ErrorKind::rejected_input, "the request has no verified caller").with_code("caller-missing");
    }
    if (rules.scope == Scope::tenant && request.tenant.empty()) {
        return Error(ErrorKind::rejected_input, "the request has no verified tenant").with_code("caller-missing");
    }
    return {};
}

Result<std::string> Identifier::State::trace_id(const Request& request, std::string_view key) const {
    std::string_view tenant = rules.scope == Scope::shared ? std::string_view() : request.tenant;
    std::string with_origin;
    if (has_further_origin(request))
        tenant = with_origin.append(request.forms->origin->name).append("/").append(tenant);
    if (!rules.scope_header.empty() && rules.scope == Scope::caller && request.principal.empty()) {
        auto header = request.header(rules.scope_header);
        if (!header) return std::move(header).error();
        // The unprintable first byte makes the trace id a hash, so that the credential is never stored, and keeps the
        // value apart from real principals.
        if (*header != nullptr)
            return make_trace_id(tenant, std::string(1, '\x01').append(base::trim(**header)), rules.stored_operation,
                                 key);
    }
    if (const std::string_view visitor = visitor_of(request); !visitor.empty())
        return make_trace_id(tenant, std::string(1, '\x02').append(visitor), rules.stored_operation, key);
    const std::string_view principal =
        rules.scope == Scope::caller ? std::string_view(request.principal) : std::string_view();
    return make_trace_id(tenant, principal, rules.stored_operation, key);
}

Result<std::string> Identifier::State::from_header(const Request& request, std::string_view name) const {
    auto value = request.header(name);
    if (!value) return std::move(value).error();
    if (*value == nullptr) return std::string();
    const std::size_t min =
        rules.scope == Scope::shared ? std::max(rules.key_min, rules.public_key_min) : rules.key_min;
    auto key = parse_key_field(**value, rules.strict_key_header, {.min = min, .max = rules.key_max});
    if (key) return key;
    // Add the header's name and the expected format to the error.
    const Error& fault = key.error();
    return Error(fault.kind(),
                 "header " + std::string(name) + ": " + fault.message() + " (expected " + std::to_string(min) + " to " +
                     std::to_string(rules.key_max) + " printable ASCII characters in double quotes" +
                     (rules.strict_key_header ? ")" : ", or unquoted)"),
                 fault.detail(), fault.hint())
        .with_code(fault.code());
}

Result<std::string> Identifier::State::from_token(const Request& request, Body& body, std::string_view name) const {
    auto header = request.header(name);
    if (!header) return std::move(header).error();
    std::string token;
    if (*header != nullptr) {
        token = base::trim(**header);
        if (token.empty())
            return Error(ErrorKind::rejected_input, "the one-time token is empty").with_code("token-unknown");
    } else if (rules.key.kind() == Kind::token && !paths.empty() && body.kind() != BodyKind::empty) {
        auto found = body.text(paths.front(), rules.key.fields().front());
        if (!found && found.error().code() != "key-missing") return found;
        if (found) token = std::move(*found);
    }
    if (token.empty()) return token;
    return rules.tokens->verify(token, rules.operation, request.principal, request.tenant);
}

Result<std::string> Identifier::State::from_fields(Body& body) const {
    std::vector<KeyPart> parts;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        auto text = body.text(paths[i], rules.key.fields()[i]);
        if (!text) return text;
        if (i > 0) parts.push_back({.text = ":", .fixed = true});
        parts.push_back({.text = std::move(*text)});
    }
    return join_key(parts);
}

Result<std::string> Identifier::State::from_generator(const Request& request) const {
    try {
        auto key = rules.generator->generate(request);
        if (!key && !rules.key_required && key.error().code() == "key-missing") return std::string();
        if (!key) return key;
        if (base::trim(*key).empty()) return no_key("the key generator returned a blank key");
        if (key->size() > max_key_bytes) {
            return Error(ErrorKind::rejected_input, "the key generator returned a key that is too long")
                .with_code("key-invalid");
        }
        return key;
    } catch (...) {
        // The exception's text is dropped, because it may contain the key.
        return Error(ErrorKind::unavailable, "the key generator failed with an exception")
            .with_code("key-generator-failed");
    }
}

Result<std::string> Identifier::State::automatic(Identification& work) const {
    work.source_ = Kind::header;
    auto key = from_header(work.request_, default_key_header);
    if (key && key->empty() && rules.tokens) {
        work.source_ = Kind::token;
        key = from_token(work.request_, work.body_, token_header);
    }
    if (!key || !key->empty()) return key;
    if (expression) return from(Kind::expression, work);
    if (const auto& forms = work.request_.forms; paths.empty() && forms && !forms->message_key.empty()) {
        work.source_ = Kind::generator;
        return forms->message_key;
    }
    return from(paths.empty() ? Kind::all_parameters : Kind::fields, work);
}

Result<std::string> Identifier::State::from(Kind source, Identification& work) const {
    work.source_ = source;
    switch (source) {
        case Kind::automatic: return automatic(work);
        case Kind::header: return from_header(work.request_, rules.key.text());
        case Kind::token: return from_token(work.request_, work.body_, rules.key.text());
        case Kind::expression:
            return expression->evaluate(work.request_, work.body_, rules.limits, noise(work.request_), hash_options);
        case Kind::fields: return from_fields(work.body_);
        case Kind::all_parameters: return work.all_parameters();
        case Kind::generator: return from_generator(work.request_);
    }
    return std::string();
}

Identification::Identification(const Identifier& identifier, const Request& request)
    : Identification(*identifier.state_, request, current_scheme) {}

Identification::Identification(const Identifier::State& state, const Request& request, std::uint8_t key_scheme)
    : state_(state), request_(request), key_scheme_(key_scheme), body_(request, state_.rules.limits) {}

Result<CanonicalHash> Identification::canonical(std::uint8_t scheme) {
    if (made_ && made_->hash.scheme == scheme) return *made_;
    if (const Request* received = received_form(request_); received && scheme == received_scheme)
        return hash_received(*received);
    if (scheme == received_scheme && proxied_form(request_)) {  // only the binding differs from scheme 3
        if (auto result = canonical(current_scheme); !result) return result;
        made_->hash.scheme = scheme;
        return *made_;
    }
    if (scheme == received_scheme && has_binary_body(request_)) {
        const Request binary{.method = request_.method,
                             .path = request_.path,
                             .content_type = "application/octet-stream",
                             .body = request_.forms->binary_body(state_.body_noise),
                             .headers = request_.headers,
                             .forms = std::make_shared<RequestForms>(RequestForms{.sent_bytes = sent_size(request_)})};
        auto result = Identification(state_, binary, key_scheme_).canonical(current_scheme);
        if (!result) return result;
        result->hash.scheme = received_scheme;
        return made_.emplace(*result);
    }
    if (scheme == received_scheme && has_envelope(request_)) {
        auto result = canonical(current_scheme);
        if (!result) return result;
        result->hash.scheme = received_scheme;
        std::ranges::copy_backward(*request_.forms->envelope, result->hash.digest.end());
        return result;
    }
    if (scheme < current_scheme && !request_.previous_body.empty()) {
        const Request previous = in_previous_form(request_);
        return Identification(state_, previous, key_scheme_).canonical(scheme);
    }
    auto result =
        canonical_hash(request_, body_, state_.noise(request_), state_.rules.limits, scheme, state_.hash_options);
    if (result) made_ = *result;
    return result;
}

Result<CanonicalHash> Identification::hash_received(const Request& received) {
    Body body(received, state_.rules.limits);
    const NoiseFilter& noise = received.arguments ? state_.argument_noise : state_.received_noise;
    auto result = canonical_hash(received, body, noise, state_.rules.limits, current_scheme, state_.hash_options);
    if (!result) return result;
    result->hash.scheme = received_scheme;
    if (!received.path.empty()) ++result->parameters;  // a path alone identifies a request
    made_ = *result;
    return result;
}

std::uint8_t Identification::scheme_for_request(std::uint8_t configured) const noexcept {
    const bool has_form = proxied_form(request_) || has_binary_body(request_) || received_form(request_);
    return configured == current_scheme && has_form ? received_scheme : configured;
}

Result<std::string> Identification::all_parameters() {
    if (request_.partial_arguments) return partial_arguments_error();
    auto made = canonical(scheme_for_request(key_scheme_));
    if (!made) return std::move(made).error();
    return made->parameters > 0 ? base::to_hex(made->hash.digest) : std::string();
}

Result<Identity> Identification::key() {
    if (key_scheme_ < current_scheme && !request_.previous_body.empty()) {
        const Request previous = in_previous_form(request_);
        // A call for which 0.1.0 has no key, because all its members are private, gets the current one.
        if (auto identity = Identification(state_, previous, key_scheme_).key(); identity && identity->keyed)
            return identity;
        key_scheme_ = current_scheme;
    }
    if (auto caller = state_.check_caller(request_); !caller) return std::move(caller).error();
    auto key = state_.from(state_.rules.key.kind(), *this);
    if (!key) return std::move(key).error();
    if (key->empty()) {
        if (!state_.rules.key_required) return Identity{.keyed = false};
        return no_key(missing_key_text(state_.rules.key));
    }
    // The unprintable byte makes the trace id a hash, so that no tool shows the longer text as the client's key.
    const auto* proxied = proxied_form(request_);
    auto trace_id = proxied && proxied->redirects > 0
                        ? state_.trace_id(request_, *key + "\x01redirect " + std::to_string(proxied->redirects))
                        : state_.trace_id(request_, *key);
    if (!trace_id) return std::move(trace_id).error();
    return Identity{.key = *std::move(key), .trace_id = *std::move(trace_id), .source = source_};
}

std::uint8_t Identification::scheme() const noexcept {
    if (state_.rules.compare == Compare::key) return no_scheme;
    return has_envelope(request_) ? received_scheme : scheme_for_request(current_scheme);
}

Result<RequestHash> Identification::hash() {
    RequestHash hash;
    if (scheme() != no_scheme) {
        auto made = canonical(scheme());
        if (!made) return std::move(made).error();
        hash = with_binding(made->hash, request_);
    }
    if (state_.rules.has_steps) hash.scheme |= steps_flag;
    return hash;
}

base::Digest Identification::verbatim() const {
    if (const auto* proxied = proxied_form(request_)) {
        base::Digest digest = verbatim_digest(request_, body_.kind(), state_.hash_options);
        std::ranges::copy(proxied->binding, digest.begin());
        return digest;
    }
    if (has_envelope(request_)) {
        base::Digest digest = verbatim_digest(request_, body_.kind(), state_.hash_options);
        std::ranges::copy_backward(*request_.forms->envelope, digest.end());
        return digest;
    }
    if (scheme() != received_scheme || has_binary_body(request_))
        return verbatim_digest(request_, body_.kind(), state_.hash_options);
    return verbatim_digest(*received_form(request_), BodyKind::raw, state_.hash_options);
}

std::vector<std::string> Identification::look_for_noise(NoiseWatch& watch, const Identity& identity) {
    const bool hashed_key = identity.source == Kind::all_parameters;
    if (!hashed_key && state_.rules.compare == Compare::key) return {};
    // Unless the key is the request hash, requests with different keys are meant to differ, so they are not compared.
    return watch.examine(request_, body_, state_.noise(request_), hashed_key ? request_.principal : identity.trace_id);
}

Result<Identity> Identifier::identify(const Request& request) const {
    Identification work(*this, request);
    auto identity = work.key();
    if (!identity || !identity->keyed) return identity;
    auto hash = work.hash();
    if (!hash) return std::move(hash).error();
    identity->hash = *hash;
    return identity;
}

Result<RequestHash> Identifier::hash(const Request& request, std::uint8_t scheme) const {
    if (has_steps_flag(scheme)) return with_steps_flag(hash(request, without_steps_flag(scheme)));
    if (scheme == no_scheme) return RequestHash{};
    auto made = Identification(*this, request).canonical(scheme);
    if (!made) return std::move(made).error();
    return with_binding(made->hash, request);
}

// ---- about the rule

std::string rule_digest(const IdentifyRules& rules) {
    std::vector<std::string> noise = default_noise(rules.default_noise);
    noise.insert(noise.end(), rules.noise.begin(), rules.noise.end());
    std::sort(noise.begin(), noise.end());
    noise.erase(std::unique(noise.begin(), noise.end()), noise.end());

    std::string framed;
    base::append_framed(framed, "nebis key rule 1");
    base::append_framed(framed, "2");  // the key scheme of release 0.1.0, whose digests stay valid
    base::append_framed(framed, word(rules.scope));
    const KeyRule key = completed(rules.key);
    base::append_framed(framed, word(key.kind()));
    base::append_framed(framed, key.text());
    base::append_framed(framed, std::to_string(key.fields().size()));
    for (const std::string& field : key.fields()) base::append_framed(framed, field);
    for (const std::string& pointer : noise) base::append_framed(framed, pointer);
    if (rules.limits.raw_bodies) base::append_framed(framed, "raw bodies");
    std::vector<std::string> headers;
    headers.reserve(rules.hash_headers.size() + 1);
    for (const std::string& name : rules.hash_headers) headers.push_back("hash header " + name);
    if (!rules.scope_header.empty()) headers.push_back("scope header " + rules.scope_header);
    for (std::string& header : headers) std::ranges::transform(header, header.begin(), base::lower);
    std::ranges::sort(headers);
    for (const std::string& header : headers) base::append_framed(framed, header);
    if (!rules.caller_rule.empty()) base::append_framed(framed, "caller " + rules.caller_rule);
    return base::to_hex(base::sha256(framed));
}

std::vector<std::string> Identifier::warnings() const {
    const State& state = *state_;
    return lint_key_rule(state.rules.key, state.expression ? state.expression->members() : std::vector<std::string>{});
}

std::vector<std::string> Identifier::roots() const {
    return state_->expression ? state_->expression->roots() : std::vector<std::string>{};
}

const IdentifyRules& Identifier::rules() const noexcept { return state_->rules; }

std::string request_id_for(const Request& request, const Identity& identity) {
    constexpr std::size_t longest = 128;
    const std::string& given = request.request_id;
    const bool sane =
        !given.empty() && given.size() <= longest && base::is_printable(given) && given.find(' ') == given.npos;
    if (sane) return given;
    if (!identity.keyed) return {};
    // The id is only for tracing and need not be secret or unique. Two multiply-and-shift hashes are enough, and cost
    // much less than SHA-256.
    constexpr std::uint64_t primes[2] = {0x9e3779b185ebca87, 0xc2b2ae3d27d4eb4f};
    std::uint64_t lanes[2] = {identity.trace_id.size(), ~identity.trace_id.size()};
    const auto mix = [&](std::uint64_t word) {
        for (int i = 0; i < 2; ++i) {
            lanes[i] = (lanes[i] ^ word) * primes[i];
            lanes[i] ^= lanes[i] >> 29;
        }
    };
    std::string_view rest = identity.trace_id;
    for (; rest.size() >= 8; rest.remove_prefix(8)) mix(base::load_big_endian<std::uint64_t>(rest.data()));
    if (!rest.empty()) {
        char bytes[8] = {};
        std::memcpy(bytes, rest.data(), rest.size());
        mix(base::load_big_endian<std::uint64_t>(bytes));
    }
    std::array<unsigned char, 16> name{};
    for (std::size_t i = 0; i < name.size(); ++i)
        name[i] = static_cast<unsigned char>(lanes[i / 8] >> (8 * (7 - i % 8)));
    return base::to_hex(name);
}

std::optional<UnknownRoot> check_roots(const std::vector<std::string>& roots,
                                       const std::vector<std::string>* arguments) {
    std::vector<std::string_view> known;
    if (arguments)
        known.assign(arguments->begin(), arguments->end());
    else
        known.assign(request_roots.begin(), request_roots.end());
    known.insert(known.end(), caller_roots.begin(), caller_roots.end());
    for (const std::string& root : roots) {
        const auto position = argument_position(root);
        if (position && *position < (arguments ? arguments->size() : 1)) continue;
        if (std::find(known.begin(), known.end(), root) == known.end()) return UnknownRoot{root, std::move(known)};
    }
    return std::nullopt;
}

}  // namespace nebis::identify
