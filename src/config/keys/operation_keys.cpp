// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"
#include "config/value_checks.hpp"

#include <type_traits>

/// The keys that apply to every operation and may be overridden under `operations.<name>`.
namespace nebis::config {
namespace {

// A one-byte enum may be accessed as unsigned char. Its enumerators are numbered like the row's choices.
template <class E>
unsigned char* choice(E& field) {
    static_assert(std::is_enum_v<E> && sizeof(E) == 1);
    return reinterpret_cast<unsigned char*>(&field);
}

template <KeyRule::Kind kind>
Field key_field(Target& target) {
    return KeyField{&target.operation.key, kind};
}

constexpr std::int64_t day_hours = 24;
constexpr std::int64_t year_hours = 365 * day_hours;
constexpr std::int64_t year_millis = year_hours * 3'600'000;

}  // namespace

std::vector<Row> operation_rows() {
    using T = Target;
    return {
        {.path = "profile",
         .field = [](T& t) -> Field { return choice(t.operation.profile); },
         .kind = Kind::choice,
         .choices = {"strict", "article"},
         .fleet = true,
         .about =
             "A set of defaults. `strict` never runs a request again while its outcome is unknown. `article` uses the "
             "defaults of the original design: the request of a crashed owner runs again, unlisted exceptions allow a "
             "retry, leases are not renewed, and `fail-open` is off. Any key that you set overrides the profile."},
        {.path = "enabled",
         .field = [](T& t) -> Field { return &t.operation.enabled; },
         .kind = Kind::flag,
         .about = "`false` is the same as `enforcement: off`."},
        {.path = "enforcement",
         .field = [](T& t) -> Field { return choice(t.operation.enforcement); },
         .kind = Kind::choice,
         .choices = {"enforce", "observe", "off"},
         .about =
             "`observe` runs every request, stores no record, and counts the requests that would have been refused "
             "or replayed. `off` passes requests through unchanged."},

        // ---- identifying a request
        {.path = "key-expression",
         .field = key_field<KeyRule::Kind::expression>,
         .kind = Kind::text,
         .min = 1,
         .max = 1024,
         .check = check_key_expression,
         .alternative = "key",
         .fleet = true,
         .unset = "the rule set in code; otherwise the header or one-time token if present, otherwise all parameters",
         .about =
             "An expression that computes the key, such as `#request.orderId + ':' + #request.userId`. A null or blank "
             "result is an error. Changing the expression gives old requests new keys; see `key-rule-guard`."},
        {.path = "key-from-header",
         .field = key_field<KeyRule::Kind::header>,
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_header_name,
         .alternative = "key",
         .fleet = true,
         .unset = "see `key-expression`",
         .about = "The header that contains the key. The IETF draft uses `Idempotency-Key`."},
        {.path = "key-from-token",
         .field = key_field<KeyRule::Kind::token>,
         .kind = Kind::list,
         .min = 1,
         .max = 2,
         .check = check_header_or_pointer,
         .alternative = "key",
         .fleet = true,
         .unset = "see `key-expression`",
         .about = "Use a one-time token as the key. It is read from this header or, if the header is missing, from "
                  "this JSON pointer in the body: `[X-Idempotent-Token, /token]`."},
        {.path = "key-fields",
         .field = key_field<KeyRule::Kind::fields>,
         .kind = Kind::list,
         .min = 1,
         .max = 32,
         .check = check_json_pointer,
         .alternative = "key",
         .fleet = true,
         .unset = "see `key-expression`",
         .about = "The request fields that form the key, as JSON pointers: `[/orderId, /userId]`. Their values are "
                  "joined by `:`. In a function call, the first level is the argument: `/payment/order`."},
        {.path = "key-generator",
         .field = key_field<KeyRule::Kind::generator>,
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_plain_name,
         .alternative = "key",
         .fleet = true,
         .unset = "see `key-expression`",
         .about = "The registered name of the KeyGenerator that computes the key."},
        {.path = "key-rule",
         .field = key_field<KeyRule::Kind::automatic>,
         .kind = Kind::choice,
         .choices = {"automatic", "all-parameters"},
         .alternative = "key",
         .fleet = true,
         .unset = "see `key-expression`",
         .about = "`all-parameters` hashes the whole request except its noise fields. `automatic` uses the "
                  "`Idempotency-Key` header, or else a one-time token if token keys are configured, or else all "
                  "parameters, even if the code sets a rule."},
        {.path = "accept-key-rule",
         .field = [](T& t) -> Field { return &t.operation.accept_key_rule; },
         .kind = Kind::text,
         .max = 64,
         .check = check_digest_start,
         .unset = "no change of the rule is accepted",
         .about = "Accepts a new key rule, or another change that hides records. Set it to the digest that the error "
                  "shows. The old records can then no longer be found, so follow the steps in docs/keys.md."},
        {.path = "key-required",
         .field = [](T& t) -> Field { return &t.operation.key_required; },
         .kind = Kind::flag,
         .about = "`false` lets a request without a key run unprotected, and counts it."},
        {.path = "strict-key-header",
         .field = [](T& t) -> Field { return &t.operation.strict_key_header; },
         .kind = Kind::flag,
         .about = "`true` accepts the key header only as a quoted Structured Field String, as the IETF draft requires. "
                  "`false` also accepts unquoted text."},
        {.path = "noise",
         .field = [](T& t) -> Field { return &t.operation.noise; },
         .kind = Kind::list,
         .max = 256,
         .check = check_json_pointer,
         .fleet = true,
         .about = "Fields that change with each retry and are excluded from the request hash, as exact JSON pointers. "
                  "`*` matches one level. `/nonce` also matches the query parameter and the form or multipart field "
                  "`nonce`. In a function call, the first level is the argument: `/request/nonce`. An operation's list "
                  "is added to the global list. Noise does not apply inside XML, or any other body that is compared by "
                  "its bytes."},
        {.path = "default-noise",
         .field = [](T& t) -> Field { return &t.operation.default_noise; },
         .kind = Kind::flag,
         .fleet = true,
         .unset = "only `clientRequestTime` is excluded; `true` for an old operation whose stored key rule has it",
         .about = "`true` excludes `clientRequestTime`, `requestTime`, `timestamp`, `nonce`, `traceId` and `requestId` "
                  "from the request hash, at the top level of the body or of each argument. Two requests that differ "
                  "only in these fields then count as the same. `false` excludes only the fields in `noise`."},
        {.path = "check-previous-keys",
         .field = [](T& t) -> Field { return &t.operation.check_previous_keys; },
         .kind = Kind::flag,
         .about = "Only for a C program that passes a request's earlier key, caller or form: Nebis also looks for a "
                  "record under that key and reserves it, which costs one more write. Set `false` once the old records "
                  "have expired. The keys of earlier releases of Nebis end by themselves."},
        {.path = "compare",
         .field = [](T& t) -> Field { return choice(t.operation.compare); },
         .kind = Kind::choice,
         .choices = {"request", "key"},
         .fleet = true,
         .about =
             "`request` rejects a known key that arrives with a different request. `key` treats every request with a "
             "known key as a retry; use it for callbacks whose body is encrypted or signed again for each retry."},
        {.path = "hash-headers",
         .field = [](T& t) -> Field { return &t.operation.hash_headers; },
         .kind = Kind::list,
         .max = 32,
         .check = check_header_name,
         .fleet = true,
         .about = "Headers whose values are part of the request hash, such as `[X-Account, Api-Version]`."},
        {.path = "corrected-requests",
         .field = [](T& t) -> Field { return choice(t.operation.corrected_requests); },
         .kind = Kind::choice,
         .choices = {"automatic", "allow", "refuse"},
         .about = "Whether a different request may use a key whose last attempt failed without any effect (FAIL). "
                  "`automatic` allows it if the key comes from a key expression or from key fields, because the client "
                  "has no other key to use. It also allows it on an `atomic` C++ route. "
                  "Spring allows it for any key, except in an `external` step, or an `external` method with "
                  "`on-unknown: retry`. `refuse` answers with a mismatch."},
        {.path = "raw-bodies",
         .field = [](T& t) -> Field { return &t.operation.raw_bodies; },
         .kind = Kind::flag,
         .fleet = true,
         .about = "`true` compares request bodies byte for byte. Use it if the exact bytes matter to the handler; a "
                  "body that is not valid JSON or a valid form does not need it. A different member order, whitespace "
                  "or timestamp then makes a different "
                  "request, and noise paths have no effect."},
        {.path = "scope",
         .field = [](T& t) -> Field { return choice(t.operation.scope); },
         .kind = Kind::choice,
         .choices = {"caller", "tenant", "public"},
         .fleet = true,
         .about = "Which callers share a key. `caller`: each tenant and principal has its own keys, so a caller never "
                  "sees another caller's record. `tenant`: all callers of a tenant share keys. `public`: all callers "
                  "share keys."},
        {.path = "scope-header",
         .field = [](T& t) -> Field { return &t.operation.scope_header; },
         .kind = Kind::text,
         .max = 128,
         .check = check_header_name,
         .fleet = true,
         .unset = "only the principal identifies the caller",
         .about = "The header that identifies the caller of a request without a principal, such as `Authorization`. "
                  "Only its hash is stored. A retry with another value, such as a refreshed token, counts as another "
                  "caller and runs again, so choose a header that is stable across retries."},
        {.path = "caller-required",
         .field = [](T& t) -> Field { return &t.operation.caller_required; },
         .kind = Kind::flag,
         .about = "`true` rejects requests without a verified principal."},

        // ---- effect and lease
        {.path = "mode",
         .field = [](T& t) -> Field { return choice(t.operation.mode); },
         .kind = Kind::choice,
         .choices = {"execute", "atomic", "hooked", "mark"},
         .fleet = true,
         .about = "How the handler's effect and the record are committed. `execute`: in separate commits. `atomic`: "
                  "the record is finished inside the handler's transaction. `hooked`: a transaction coordinator "
                  "decides the outcome. `mark`: duplicates within the retention are rejected, and nothing is replayed. "
                  "A handler that is bound to a database (`nebis::sqlite::atomic`) uses `atomic` unless its policy or "
                  "its section under `operations` sets a mode."},
        {.path = "claim",
         .field = [](T& t) -> Field { return choice(t.operation.claim); },
         .kind = Kind::choice,
         .choices = {"before", "inside"},
         .fleet = true,
         .about = "Applies to `atomic` only. `before` commits the record first, so duplicates see it immediately; use "
                  "it for long handlers. `inside` inserts the record in the handler's transaction, so there is only "
                  "one commit; use it for short handlers."},
        {.path = "lock-expire-millis",
         .field = [](T& t) -> Field { return &t.operation.lease; },
         .kind = Kind::millis,
         .min = 10,
         .max = 60'000,
         .about = "The lease: how long an attempt keeps its right to execute without a renewal.",
         .too_low = "a pause or a slow database makes a running attempt lose its lease, so its outcome becomes unknown "
                    "or it is fenced off",
         .too_high = "duplicates wait that long after an instance crashes"},
        {.path = "lock-renew.enabled",
         .field = [](T& t) -> Field { return &t.operation.renew; },
         .kind = Kind::flag,
         .about = "Renew the lease while the handler runs. Without renewal, every handler must finish within "
                  "`lock-expire-millis`."},
        {.path = "lock-renew.renew-interval-millis",
         .field = [](T& t) -> Field { return &t.operation.renew_interval; },
         .kind = Kind::millis,
         .min = 3,
         .max = 60'000,
         .about = "How often leases are renewed. Nebis uses at most a third of the lease.",
         .too_low = "unnecessary writes",
         .too_high = "fewer renewal attempts before a lease expires; values above a third of the lease have no effect"},
        {.path = "lock-renew.max-expire-millis",
         .field = [](T& t) -> Field { return &t.operation.lease_max; },
         .kind = Kind::millis,
         .min = 10,
         .max = 3'600'000,
         .about = "The maximum duration of an attempt, including renewals. If it is not set, the gateway allows one "
                  "hour, and a C++ consumer 30 minutes.",
         .too_low = "slow but healthy handlers lose their lease",
         .too_high = "a handler that hangs keeps its key in progress that long"},

        // ---- retention
        {.path = "record-expire-hours",
         .field = [](T& t) -> Field { return &t.operation.retention; },
         .kind = Kind::hours,
         .min = 1,
         .max = year_hours,
         .alternative = "retention",
         .about = "The retention: how long a finished record prevents duplicates. After it, the same key may run "
                  "again. Set it longer than the time within which a client or broker may retry a request.",
         .too_low = "a late retry runs a second time",
         .too_high = "the table grows"},
        {.path = "record-expire-millis",
         .field = [](T& t) -> Field { return &t.operation.retention; },
         .kind = Kind::millis,
         .min = 20,
         .max = year_millis,
         .alternative = "retention",
         .unset = "`record-expire-hours`",
         .about = "The retention in milliseconds, for windows shorter than an hour.",
         .too_low = "a late retry runs a second time",
         .too_high = "the table grows"},
        {.path = "longest-retry-millis",
         .field = [](T& t) -> Field { return &t.operation.longest_retry; },
         .kind = Kind::millis,
         .min = 1,
         .max = year_millis,
         .unset = "none, so the retention is not checked",
         .about = "The longest time after which a client or broker may still retry a request, including retry queues, "
                  "redelivery and an outage of all instances. At start-up, Nebis rejects a retention that is not "
                  "longer than this.",
         .too_low = "a later retry may run a second time without a warning",
         .too_high = "a sufficient retention is rejected"},
        {.path = "unknown-retention-hours",
         .field = [](T& t) -> Field { return &t.operation.unknown_retention; },
         .kind = Kind::hours,
         .min = 1,
         .max = year_hours,
         .alternative = "unknown-retention",
         .unset = "until settled",
         .about = "How long a record with an unknown outcome holds its key after its retention has ended. After that, "
                  "the request may run again although its effect may already have happened (at-least-once).",
         .too_low = "a request whose effect happened runs a second time",
         .too_high = "keys with an unknown outcome stay held until they are settled"},
        {.path = "unknown-retention-millis",
         .field = [](T& t) -> Field { return &t.operation.unknown_retention; },
         .kind = Kind::millis,
         .min = 20,
         .max = year_millis,
         .alternative = "unknown-retention",
         .unset = "until settled",
         .about = "The retention of unknown outcomes in milliseconds.",
         .too_low = "a request whose effect happened runs a second time",
         .too_high = "keys with an unknown outcome stay held until they are settled"},

        // ---- what duplicates get
        {.path = "duplicate-handler",
         .field = [](T& t) -> Field { return choice(t.operation.on_duplicate); },
         .kind = Kind::choice,
         .choices = {"throw", "return", "wait"},
         .about =
             "What a duplicate receives while the first attempt is in progress, while its outcome is unknown, or when "
             "the record is marked. `throw`: a RepeatSubmitException (HTTP 409). `return`: the value of the response "
             "producer. `wait`: the response if it is ready within `wait-millis`, otherwise the same as `throw`."},
        {.path = "wait-millis",
         .field = [](T& t) -> Field { return &t.operation.wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 3'600'000,
         .about = "How long a duplicate waits with `duplicate-handler: wait`, or for an uncommitted attempt with "
                  "`claim: inside`.",
         .too_low = "duplicates are rejected although they could have received the response",
         .too_high = "waiting duplicates hold memory and their callers' connections"},
        {.path = "on-finished",
         .field = [](T& t) -> Field { return choice(t.operation.on_finished); },
         .kind = Kind::choice,
         .choices = {"replay", "refuse"},
         .about = "What a duplicate of a finished request receives: the stored response or a rejection."},
        {.path = "on-unknown",
         .field = [](T& t) -> Field { return choice(t.operation.on_unknown); },
         .kind = Kind::choice,
         .choices = {"hold", "ask", "retry"},
         .fleet = true,
         .about = "What happens to a duplicate when it is not known whether the effect happened. `hold`: it receives "
                  "\"outcome unknown\" until the record is settled. `ask`: the outcome resolver checks the business "
                  "data. `retry`: it runs again (at-least-once)."},
        {.path = "local-cache-millis",
         .field = [](T& t) -> Field { return &t.operation.local_cache; },
         .kind = Kind::millis,
         .min = 0,
         .max = 600'000,
         .about = "How long this process answers duplicates of finished requests from memory. 0 disables the cache.",
         .too_low = "every duplicate of a finished request goes to the lock service or the store",
         .too_high = "an operator's purge takes full effect only after that time"},
        {.path = "response-producer",
         .field = [](T& t) -> Field { return &t.operation.response_producer.name; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_plain_name,
         .unset = "a default for each return type",
         .about = "The registered name of the ResponseProducer for `duplicate-handler: return`."},

        // ---- failures
        {.path = "effects",
         .field = [](T& t) -> Field { return choice(t.operation.effects); },
         .kind = Kind::choice,
         .choices = {"undeclared", "database", "external"},
         .about = "Only for Spring: what an `@Idempotent` method changes. `database`: nothing but rows, through the "
                  "application's data sources and on its own thread. A retry runs after a rollback, or after a "
                  "failure without a write. `external`: anything, so it runs at most once. See docs/spring/guide.md."},
        {.path = "failure-expression",
         .field = [](T& t) -> Field { return &t.operation.failure_expression; },
         .kind = Kind::text,
         .min = 1,
         .max = 1024,
         .unset = "required for a method that returns an envelope or a boolean",
         .about = "Only for Spring's `database` methods: a SpEL expression that is true for a returned failure, such "
                  "as `#result.code != 200`. `none`: failures are never returned. Every other value is final. The "
                  "general setting applies to the methods whose return type it fits."},
        {.path = "unlisted",
         .field = [](T& t) -> Field { return choice(t.operation.unlisted); },
         .kind = Kind::choice,
         .choices = {"unknown", "fail"},
         .fleet = true,
         .about = "The record's status after an exception that is in none of the lists. `unknown` is the safe choice "
                  "for `execute`, where the effect may have happened. `fail` allows the request to run again. For "
                  "`atomic` the default is `fail`, because the transaction was rolled back."},
        {.path = "retryable-exceptions",
         .field = [](T& t) -> Field { return &t.operation.retryable_exceptions; },
         .kind = Kind::list,
         .max = 256,
         .check = check_exception_type,
         .about = "Exception types that mean that the request had no effect and may run again. Write full names: "
                  "`shop::OutOfStock` in C++, `com.shop.OutOfStock` in Java. A type that does not show the outcome (a "
                  "timeout, a lost connection) is rejected here unless `on-unknown` is `retry`; the Spring Boot "
                  "starter ignores such a type with a warning."},
        {.path = "final-exceptions",
         .field = [](T& t) -> Field { return &t.operation.final_exceptions; },
         .kind = Kind::list,
         .max = 256,
         .check = check_exception_type,
         .about =
             "Exception types, of C++ or Java, that are a final result: every duplicate receives the same failure."},
        {.path = "unknown-exceptions",
         .field = [](T& t) -> Field { return &t.operation.unknown_exceptions; },
         .kind = Kind::list,
         .max = 256,
         .check = check_exception_type,
         .about = "Exception types, of C++ or Java, after which it is not known whether the effect happened."},
        {.path = "exception-classifier",
         .field = [](T& t) -> Field { return &t.operation.exception_classifier.name; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_plain_name,
         .unset = "none, so only the lists apply",
         .about = "The registered name of the ExceptionClassifier. It is called before the lists are checked."},
        {.path = "outcome-resolver",
         .field = [](T& t) -> Field { return &t.operation.outcome_resolver.name; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_plain_name,
         .unset = "none",
         .about = "The registered name of the OutcomeResolver. Required by `on-unknown: ask`."},
        {.path = "transaction-hooks",
         .field = [](T& t) -> Field { return &t.operation.transaction_hooks.name; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_plain_name,
         .unset = "none",
         .about = "The registered name of the TransactionHooks. Required by `mode: hooked`."},
        {.path = "fail-open",
         .field = [](T& t) -> Field { return &t.operation.fail_open; },
         .kind = Kind::flag,
         .about = "Continue with the record table when the lock service is unavailable or slow. The table still "
                  "prevents duplicates, but requests are slower."},
        {.path = "on-store-failure",
         .field = [](T& t) -> Field { return choice(t.operation.on_store_failure); },
         .kind = Kind::choice,
         .choices = {"deny", "allow"},
         .about = "What happens when the store is unavailable. `deny` answers 503. `allow` runs the request "
                  "unprotected and counts it. If the store reports that it is busy, or there are too many concurrent "
                  "requests, the answer is 503 with either value."},
        {.path = "budget-millis",
         .field = [](T& t) -> Field { return &t.operation.budget; },
         .kind = Kind::millis,
         .min = 5,
         .max = 60'000,
         .about =
             "The maximum time that a call spends in Nebis, excluding the handler and waiting for another attempt. "
             "Each store call may use half of the remaining time, which leaves time to read back and to record the "
             "result. It must be shorter than the lease. At its default value, it is at most half of the lease, and "
             "a claim or a mark waits up to 30 s for a store that is slow but alive. That longer wait does not apply "
             "with `on-store-failure: allow`, or with a retention under a minute.",
         .too_low = "a brief delay in the store causes 503 responses",
         .too_high = "callers wait that long in an outage"},
    };
}

}  // namespace nebis::config
