// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/standard.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace nebis {

class KeyGenerator;
class ResponseProducer;
class ExceptionClassifier;
class OutcomeResolver;
class TransactionHooks;
class Redactor;

/// How the handler's effect and the record are committed.
enum class Mode : std::uint8_t {
    execute,  ///< the record is committed before the handler runs, and the result after it
    atomic,   ///< the result is committed in the handler's own transaction
    hooked,   ///< a transaction coordinator decides; see TransactionHooks
    mark,     ///< duplicates within the retention are refused; nothing is replayed
};

/// When an `atomic` operation inserts its record.
/// With `inside`, a concurrent duplicate waits for the handler's transaction, for up to `wait-millis`.
enum class Claim : std::uint8_t {
    before,  ///< in a commit of its own, so that duplicates see PROCESSING immediately
    inside,  ///< in the handler's transaction, so that there is only one commit
};

/// What happens to a duplicate whose record is UNKNOWN.
enum class OnUnknown : std::uint8_t {
    hold,   ///< it gets "outcome unknown" until the record is settled
    ask,    ///< the OutcomeResolver looks up the real outcome
    retry,  ///< it runs again, so the effect may happen twice
};

/// What a duplicate gets if the record is PROCESSING, UNKNOWN or MARKED (`duplicate-handler`).
enum class OnDuplicate : std::uint8_t {
    refuse,  ///< throw RepeatSubmitException ("throw" in the configuration)
    give,    ///< a value made by the ResponseProducer ("return")
    wait,    ///< the first attempt's result after a bounded wait, or else as `refuse`
};

enum class OnFinished : std::uint8_t { replay, refuse };
enum class Unlisted : std::uint8_t { unknown, fail };  ///< the record's status after an exception that no list names
enum class Profile : std::uint8_t { strict, article };
enum class OnStoreFailure : std::uint8_t { deny, allow };
enum class Scope : std::uint8_t {
    caller,  ///< by tenant and principal; by tenant if there is no principal and none is required
    tenant,  ///< by tenant only
    shared,  ///< one scope for all callers ("public" in the configuration)
};
enum class Enforcement : std::uint8_t {
    enforce,
    observe,
    off
};  ///< `observe` counts what would have happened, but blocks and stores nothing

/// What decides whether a request with a known key is a retry or a mismatch.
enum class Compare : std::uint8_t {
    request,  ///< the request hash: method, path, query and body, without noise
    key,      ///< the key alone: every request with this key is a retry
};
/// Whether a different request may use a key whose last attempt failed without any effect.
enum class CorrectedRequests : std::uint8_t {
    automatic,  ///< `allow` if the key comes from the request's own fields, otherwise `refuse`
    allow,      ///< the corrected request runs
    refuse,     ///< the corrected request is a mismatch
};

/// What the rest of a request may do before a step's outcome is certain. The numbers are stored.
enum class StepKind : std::uint8_t {
    ordered,      ///< later steps may depend on its outcome, so they wait for it
    independent,  ///< such steps run in any order or in parallel; ordered steps and the request's end wait for them
    optional,     ///< nothing depends on its outcome, so nothing waits for it
    lookup,       ///< it only computes or reads a value, so it runs again after a crash
};

/// How much of an effect an undo step reverses.
enum class UndoExtent : std::uint8_t {
    unstated,  ///< like `whole`, but only if no other step undoes the same effect
    whole,     ///< several such steps are alternatives, such as a refund and a voucher
    part,      ///< it is owed once it has been called, and neither clears the effect nor replaces another undo step
};

/// Where the idempotency key comes from. A string converts to a key expression, such as "#order.id".
class KeyRule {
public:
    enum class Kind : std::uint8_t {
        automatic,       ///< by priority, see `by_priority`
        header,          ///< a header
        token,           ///< a one-time token from a header or a body path
        expression,      ///< a key expression
        fields,          ///< fields of the body, by JSON pointer
        all_parameters,  ///< a hash of the whole request except noise
        generator,       ///< a KeyGenerator by its registered name
    };
    KeyRule() = default;
    KeyRule(const char* expression) : kind_(Kind::expression), text_(expression) {}  // NOLINT: implicit on purpose
    KeyRule(std::string expression)
        : kind_(Kind::expression), text_(std::move(expression)) {}  // NOLINT: implicit on purpose
    KeyRule(Kind kind, std::string text, std::vector<std::string> fields = {})
        : kind_(kind), text_(std::move(text)), fields_(std::move(fields)) {}

    Kind kind() const noexcept { return kind_; }
    const std::string& text() const noexcept { return text_; }  ///< the header name, expression or generator name
    const std::vector<std::string>& fields() const noexcept {
        return fields_;
    }  ///< JSON pointers; for a token, its path in the body

    friend bool operator==(const KeyRule&, const KeyRule&) = default;

private:
    Kind kind_ = Kind::automatic;
    std::string text_;
    std::vector<std::string> fields_;
};

/// The key is the value of this header: a quoted Structured Field string or, unless the setting is strict, plain text.
inline KeyRule header(std::string name) { return {KeyRule::Kind::header, std::move(name)}; }
/// The key is a one-time token taken from this header, else from this JSON pointer of the body.
inline KeyRule one_time_token(std::string header = "X-Idempotent-Token", std::string body_path = {}) {
    return {KeyRule::Kind::token, std::move(header),
            body_path.empty() ? std::vector<std::string>{} : std::vector{std::move(body_path)}};
}
/// The key is made of these fields, given as JSON pointers such as "/orderId".
inline KeyRule fields(std::vector<std::string> pointers) { return {KeyRule::Kind::fields, {}, std::move(pointers)}; }
/// The key is the canonical hash of the whole request without noise.
inline KeyRule all_parameters() { return {KeyRule::Kind::all_parameters, {}}; }
/// The default rule. The key is the first of these that applies to the request: the Idempotency-Key header, a one-time
/// token (if token keys are set), `expression`, the fields in `pointers`, all parameters.
inline KeyRule by_priority(std::string expression = {}, std::vector<std::string> pointers = {}) {
    return {KeyRule::Kind::automatic, std::move(expression), std::move(pointers)};
}
/// The key comes from the KeyGenerator registered under this name.
inline KeyRule generator(std::string name) { return {KeyRule::Kind::generator, std::move(name)}; }

/// A policy field that has a value or is left to the configuration. It is a subset of `std::optional` that compiles
/// much faster.
template <class T>
class Choice {
public:
    Choice() = default;
    Choice(std::nullopt_t) noexcept {}  // NOLINT: implicit on purpose
    template <class U = T>
    requires std::is_convertible_v<U, T> Choice(U&& value)  // NOLINT: implicit on purpose
        : value_(static_cast<T>(std::forward<U>(value))), made_(true) {}

    bool has_value() const noexcept { return made_; }
    explicit operator bool() const noexcept { return made_; }
    const T& operator*() const noexcept { return value_; }
    const T* operator->() const noexcept { return &value_; }
    T value_or(T otherwise) const { return made_ ? value_ : std::move(otherwise); }
    void reset() { *this = Choice(); }
    friend bool operator==(const Choice&, const Choice&) = default;

private:
    T value_{};
    bool made_ = false;
};

/// A value that tells operators what a request is about, such as its order number.
struct BusinessField {
    std::string name;        ///< such as "order"
    std::string expression;  ///< a key expression, such as "#order.id"
    friend bool operator==(const BusinessField&, const BusinessField&) = default;
};

/// How one operation is protected. An unset field takes its value from the configuration. Settings under
/// `operations.<name>` override the fields that are set here, so that operators can change them.
struct Policy {
    std::string operation = {};  ///< the name, stored in the column `biz_type`; [A-Za-z0-9._:/{} -]{1,64}
    KeyRule key = {};
    Choice<bool> key_required = {};       ///< false: a request without a key runs unprotected and is counted
    std::vector<std::string> noise = {};  ///< JSON pointers left out of the request hash ("*" matches one level)
    Choice<Scope> scope = {};
    Choice<Mode> mode = {};  ///< if unset, a handler that is bound to a database means `atomic`
    Choice<Claim> claim = {};
    Choice<Enforcement> enforcement = {};
    Choice<std::chrono::milliseconds> lease = {};      ///< `lock-expire-millis`
    Choice<std::chrono::milliseconds> lease_max = {};  ///< `lock-renew.max-expire-millis`: the limit with all renewals
    Choice<bool> renew = {};                           ///< `lock-renew.enabled`
    Choice<std::chrono::milliseconds> retention = {};  ///< `record-expire-hours` / `record-expire-millis`
    /// How late a client or broker may still repeat a request; the retention must be longer.
    Choice<std::chrono::milliseconds> longest_retry = {};
    Choice<std::chrono::milliseconds> unknown_retention = {};
    Choice<OnDuplicate> on_duplicate = {};        ///< `duplicate-handler`
    Choice<std::chrono::milliseconds> wait = {};  ///< the longest wait for `OnDuplicate::wait`
    Choice<OnFinished> on_finished = {};
    Choice<OnUnknown> on_unknown = {};
    Choice<Unlisted> unlisted = {};
    Choice<OnStoreFailure> on_store_failure = {};
    Choice<bool> fail_open = {};
    Choice<std::vector<std::string>> retryable_exceptions = {};  ///< type names that mean FAIL
    Choice<std::vector<std::string>> final_exceptions = {};      ///< type names that mean REJECTED
    Choice<std::vector<std::string>> unknown_exceptions = {};    ///< type names that mean UNKNOWN
    Choice<std::size_t> max_request_bytes = {};
    Choice<std::size_t> max_response_bytes = {};  ///< a larger response leaves a tombstone
    Choice<std::chrono::milliseconds> budget =
        {};  ///< time limit for Nebis' own work in a call, without handler and waiting

    // Extensions. The configuration can name them instead, with `key-generator`, `response-producer` and so on.
    std::shared_ptr<const KeyGenerator> key_generator = {};
    std::shared_ptr<const ResponseProducer> response_producer = {};
    std::shared_ptr<const ExceptionClassifier> exception_classifier = {};
    std::shared_ptr<OutcomeResolver> outcome_resolver = {};
    std::shared_ptr<TransactionHooks> transaction_hooks = {};
    std::shared_ptr<const Redactor> redactor = {};

    /// True also leaves `requestId`, `timestamp`, `nonce`, `traceId` and `requestTime` out of the request hash.
    Choice<bool> default_noise = {};
    Choice<Compare> compare = {};
    Choice<std::vector<std::string>> hash_headers = {};  ///< headers whose values are part of the request hash
    /// The header that identifies the caller when the request has no principal, such as "Authorization".
    Choice<std::string> scope_header = {};
    Choice<CorrectedRequests> corrected_requests = {};
    /// Describes how an adapter finds the principal, such as "jwt". It is part of the key rule that the store records,
    /// because another method gives old requests new keys.
    std::string caller_rule = {};
    /// Earlier names of this operation, whose records still answer retries.
    Choice<std::vector<std::string>> previous_names = {};
    /// Set by the C API for "request-forms=true".
    bool has_request_forms = false;
    /// Stored with the claim, so that operators can list and find the record by them. They change no key or hash.
    Choice<std::vector<BusinessField>> business_fields = {};
    /// The names of the steps that have this operation's effects, each [A-Za-z0-9_-]{1,32}. A retry runs the handler
    /// again and replays the finished steps. See step.hpp.
    std::vector<std::string> steps = {};
    /// For a step: the policy that lists it. `operation` is then "<parent>.<step>". `Engine::step` sets both.
    std::shared_ptr<const Policy> step_of = {};
    StepKind step_kind = StepKind::ordered;
    /// For a step: the steps whose effects it reverses, as far as they have run. With an item, it reverses only their
    /// calls with that item. Once it has been called, the request stays open until it succeeds.
    std::vector<std::string> undoes = {};
    /// For a step: its effect may stay if the request fails, so the request is not listed for it.
    bool stays = false;
    /// For a step: it writes only to the service's own database, as `atomic` and `hooked` imply.
    bool is_local = false;
    /// For a step with `undoes`. It must be set if another step undoes the same effect.
    UndoExtent undo_extent = UndoExtent::unstated;
    /// For a step: it can report a final refusal, as `final_exceptions` and `exception_classifier` imply.
    bool can_be_refused = false;
    /// Set by the C API for "spring=true": the binding applies the settings that are only for Spring.
    bool has_spring_settings = false;
    /// Set by the C API for "marks-writes=true": its calls in `execute` mode have NEBIS_MARKS_WRITES.
    bool marks_writes = false;
    /// Set by the C API for "only-arguments=true": no request has a client's key.
    bool has_only_arguments = false;
    /// Set by the C API for "application=" and "program=". They tell apart applications that have no `service`.
    std::string application = {};
    std::string program = {};
};

}  // namespace nebis
