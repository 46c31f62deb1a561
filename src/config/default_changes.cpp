// SPDX-License-Identifier: Apache-2.0
#include "config/default_changes.hpp"

#include "config/input/value_spellings.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>

namespace nebis::config {
namespace {

struct NamedFlag {
    constexpr NamedFlag(base::BehaviourFlag flag, std::string_view flag_name) : member(flag), name(flag_name) {}

    base::BehaviourFlag member;
    std::string_view name;
};

#define NEBIS_FLAG(name) NamedFlag(&base::Behaviours::name, #name)

/// One behaviour that depends on `defaults`. The texts are Markdown.
struct DefaultChange {
    /// Whose `behaviours()` the code reads: that of `Settings` or that of `OperationSettings`.
    enum class Level : std::uint8_t { instance, operation };

    NamedFlag flag;
    std::string_view subject;
    Level level;
    std::string_view before;
    std::string_view after;
    std::string_view to_override;  ///< the key or command with which a user decides this behaviour alone
};

// Released, so it gets no new rows.
constexpr auto changes_of_0_3 = std::to_array<DefaultChange>({
    {.flag = NEBIS_FLAG(cleans_up_in_local_time),
     .subject = "clean-up time",
     .level = DefaultChange::Level::instance,
     .before = "`scheduler-cron` is in UTC, so the nightly clean-up starts at 10:00 in China.",
     .after = "`scheduler-cron` is in the machine's [local time](deploy.md#clean-up-time), also if you set it.",
     .to_override = "`scheduler-time-zone: UTC`"},
    {.flag = NEBIS_FLAG(refuses_hidden_records),
     .subject = "a change that hides records",
     .level = DefaultChange::Level::operation,
     .before = "Start-up logs a warning, and retries of the hidden requests run again.",
     .after = "The instance fails to start until you [keep the records or accept the change](changes.md).",
     .to_override = "`nebis config accept`"},
    {.flag = NEBIS_FLAG(stores_record_details),
     .subject = "a record's path, key and caller",
     .level = DefaultChange::Level::operation,
     .before = "They are stored only with business fields, or by a gateway without `store-request`.",
     .after = "They are [stored in the column `request_body`](../guide/business-fields.md#what-else-is-stored).",
     .to_override = "`store-details`"},
    {.flag = NEBIS_FLAG(replays_all_headers),
     .subject = "replayed HTTP headers",
     .level = DefaultChange::Level::instance,
     .before = "A replay has the standard headers and those in `http.replay-headers`.",
     .after = "It has [all but the unsafe ones](../guide/http.md#what-is-stored).",
     .to_override = "`defaults` on a gateway route; `Presentation::replays_all_headers`"},
    {.flag = NEBIS_FLAG(releases_key_on_retry_after),
     .subject = "4xx with `Retry-After`",
     .level = DefaultChange::Level::instance,
     .before = "The gateway and the HTTP library store it, except for 401, 407, 408, 425 and 429.",
     .after = "It releases the key, so the retry runs.",
     .to_override = "`keep-statuses` or `defaults` on a gateway route; `Presentation::certainty`"},
    {.flag = NEBIS_FLAG(requests_gzip),
     .subject = "gateway: compression",
     .level = DefaultChange::Level::operation,
     .before = "Protected responses are requested uncompressed.",
     .after = "They are requested with gzip if the client accepts it.",
     .to_override = "`accept-encoding`"},
    {.flag = NEBIS_FLAG(keeps_default_route),
     .subject = "gateway: only unprotected routes",
     .level = DefaultChange::Level::instance,
     .before = "Nothing is protected, and start-up logs a warning.",
     .after = "The default route protects the other paths.",
     .to_override = "a route for `/**`"},
    {.flag = NEBIS_FLAG(refuses_foreign_patterns),
     .subject = "gateway: a path such as `/orders/[0-9]+`",
     .level = DefaultChange::Level::operation,
     .before = "It is literal text, and start-up logs a warning.",
     .after = "The instance fails to start.",
     .to_override = "escapes such as `%5B`"},
    {.flag = NEBIS_FLAG(relays_auth_responses),
     .subject = "gateway: `forward-auth`",
     .level = DefaultChange::Level::instance,
     .before = "Its refusal becomes the gateway's own 401 or 403, and its cookies are dropped.",
     .after = "The client gets its refusal and its cookies.",
     .to_override = "none"},
    {.flag = NEBIS_FLAG(requires_dpop_proof),
     .subject = "gateway: a JWT that is bound to a DPoP key",
     .level = DefaultChange::Level::instance,
     .before = "It is also accepted as a bearer token.",
     .after = "It needs its proof.",
     .to_override = "none"},
    {.flag = NEBIS_FLAG(readiness_follows_upstream),
     .subject = "gateway: readiness and start",
     .level = DefaultChange::Level::instance,
     .before = "`/healthz` and the start need the store, and ignore the service.",
     .after = "`/healthz` needs [the service](../guide/gateway-deploy.md#readiness-and-store-outages). The gateway "
              "starts and stays ready without the store.",
     .to_override = "`gateway.requires`"},
    {.flag = NEBIS_FLAG(watches_files),
     .subject = "gateway: changed files",
     .level = DefaultChange::Level::instance,
     .before = "Only SIGHUP reloads them.",
     .after = "They are reloaded within seconds.",
     .to_override = "`gateway.watch-files`"},
    {.flag = NEBIS_FLAG(prefers_file_beside_configuration),
     .subject = "gateway: a relative path that exists twice",
     .level = DefaultChange::Level::instance,
     .before = "The file in the working directory is used.",
     .after = "The file beside the configuration is used.",
     .to_override = "an absolute path"},
    {.flag = NEBIS_FLAG(records_late_responses),
     .subject = "gateway: a response after the time-out",
     .level = DefaultChange::Level::instance,
     .before = "It is lost, and the record is UNKNOWN.",
     .after = "It is recorded if it comes within a minute. Until then, retries get `in-progress`.",
     .to_override = "`late-response-millis`"},
    {.flag = NEBIS_FLAG(requires_close_notify),
     .subject = "gateway: a TLS response without a length or `close_notify`",
     .level = DefaultChange::Level::instance,
     .before = "It is stored, although it may be incomplete.",
     .after = "The record becomes UNKNOWN.",
     .to_override = "send `Content-Length`"},
    {.flag = NEBIS_FLAG(limits_body_memory),
     .subject = "gateway: `max-buffered-bytes`",
     .level = DefaultChange::Level::instance,
     .before = "It counts the size of bodies.",
     .after = "It counts the memory that they can take, which is four times as much.",
     .to_override = "raise it"},
    {.flag = NEBIS_FLAG(resends_unprotected_reads),
     .subject = "gateway: an unprotected GET or HEAD whose connection closes",
     .level = DefaultChange::Level::instance,
     .before = "The client gets 502.",
     .after = "It is sent once more.",
     .to_override = "cover it with a protected route"},
    {.flag = NEBIS_FLAG(manages_unprotected_streams),
     .subject = "gateway: unprotected streams and long polls",
     .level = DefaultChange::Level::instance,
     .before = "They outlast a client that hangs up, and delay a stop.",
     .after = "They [end with their client](../guide/gateway.md#streams-and-upgrades), and subscriptions end at a "
              "stop. Any body without a length may be silent for `stream-timeout-millis`.",
     .to_override = "none"},
    {.flag = NEBIS_FLAG(updates_hop_headers),
     .subject = "gateway: `Via` and `Max-Forwards`",
     .level = DefaultChange::Level::instance,
     .before = "They are passed on unchanged.",
     .after = "Requests get `Via`, and `Max-Forwards` is counted down.",
     .to_override = "none"},
    {.flag = NEBIS_FLAG(purge_requires_status),
     .subject = "purge by version",
     .level = DefaultChange::Level::instance,
     .before = "`nebis records purge --version` needs `--status` only for a record that was once unknown.",
     .after = "It needs `--status` for every finished record, which may have been listed while it was running.",
     .to_override = "`--status`"},
    {.flag = NEBIS_FLAG(pauses_on_outage),
     .subject = "consumers: a failing handler",
     .level = DefaultChange::Level::operation,
     .before = "Every failure counts, so an outage parks all messages.",
     .after = "The consumer [pauses](../guide/messaging.md#outages), and a failure counts if others succeed.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(parks_after_few_crashes),
     .subject = "consumers: a message that crashes them",
     .level = DefaultChange::Level::operation,
     .before = "It is parked after 16 attempts more than `retry.max-attempts`.",
     .after = "It is parked after [five attempts](../guide/messaging.md#crashes).",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(uses_position_as_id),
     .subject = "consumers: a Kafka or RocketMQ message without an id",
     .level = DefaultChange::Level::operation,
     .before = "It is parked as `key-missing`.",
     .after = "[Its position](../guide/messaging.md#keys) is its id, so a copy that the producer sends runs too.",
     .to_override = "a key such as `#headers['message-id']`"},
    {.flag = NEBIS_FLAG(parks_expired_messages),
     .subject = "consumers: a rewind beyond the retention",
     .level = DefaultChange::Level::operation,
     .before = "The messages run again, with a warning in the log.",
     .after = "They are [parked as `expired`](../guide/messaging.md#rewinds-and-late-resends).",
     .to_override = "`nebis parked resend --force`"},
    {.flag = NEBIS_FLAG(resumes_settled_messages),
     .subject = "consumers: a parked message whose record is settled",
     .level = DefaultChange::Level::operation,
     .before = "It stays parked until it is resent.",
     .after = "A running consumer [runs or removes it](../guide/messaging.md#parked-messages).",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(rolls_back_grpc_errors),
     .subject = "gRPC: an error status of an `atomic` body",
     .level = DefaultChange::Level::operation,
     .before = "The transaction commits if the status is stored, as INTERNAL and NOT_FOUND are.",
     .after = "It rolls back. A refusal is stored, and INTERNAL and DATA_LOSS may run again.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(hashes_sent_content),
     .subject = "Spring: a controller's content",
     .level = DefaultChange::Level::operation,
     .before = "The arguments are hashed, unless they are loaded from a database or miss what a bare method reads.",
     .after = "What the client sent is hashed, including fields that no argument takes.",
     .to_override = "`noise`, `compare: key`"},
    {.flag = NEBIS_FLAG(retries_uncommitted_failures),
     .subject = "Spring: a failure that committed nothing",
     .level = DefaultChange::Level::operation,
     .before = "An unlisted exception holds the key, and a returned failure is replayed.",
     .after =
         "[A retry runs](upgrade-older.md#failures-of-undeclared-methods), even after an effect outside the database.",
     .to_override = "`mode: execute`"},
    {.flag = NEBIS_FLAG(holds_unknown_after_rollback),
     .subject = "Spring and C: an unknown outcome in the program's own transaction",
     .level = DefaultChange::Level::operation,
     .before = "After the rollback, a retry runs.",
     .after = "The key is held. In Spring, a remote time-out or an earlier commit has this effect.",
     .to_override = "`on-unknown: retry`"},
    {.flag = NEBIS_FLAG(refuses_late_repeats),
     .subject = "Spring: a key from the content",
     .level = DefaultChange::Level::operation,
     .before = "Every repeat gets the first response.",
     .after = "After five seconds, a repeat is refused as a duplicate.",
     .to_override = "`on-finished: replay`, `window`"},
    {.flag = NEBIS_FLAG(reports_unfinished_work),
     .subject = "Spring: unfinished work",
     .level = DefaultChange::Level::operation,
     .before =
         "A catch-all handler gets the exception, and `duplicate-handler: return` gives a service an empty value.",
     .after = "The client gets the status and `Retry-After`, and the service throws.",
     .to_override = "a handler for `IdempotentException`, a response producer"},
    {.flag = NEBIS_FLAG(keys_listeners_by_message_id),
     .subject = "Spring: a listener that names no key",
     .level = DefaultChange::Level::operation,
     .before = "Messages with the same content are duplicates.",
     .after = "The key is [the message's id](../guide/spring-listeners.md#keys).",
     .to_override = "`keyExpression`"},
    {.flag = NEBIS_FLAG(handles_listener_failures),
     .subject = "Spring: a listener's failures",
     .level = DefaultChange::Level::operation,
     .before = "They go to the container, and a message with an unknown outcome waits in place.",
     .after = "The listener pauses during an outage, and [parks messages](../guide/spring-listeners.md).",
     .to_override = "`nebis.listeners.*`, an error handler"},
    {.flag = NEBIS_FLAG(scopes_business_keys),
     .subject = "Spring: a business key",
     .level = DefaultChange::Level::operation,
     .before = "Sa-Token's users and all tenants share it, and only the first caller gets the response.",
     .after = "Each has its own. A service must name its scope, or the application fails to start.",
     .to_override = "`scope`"},
    {.flag = NEBIS_FLAG(requires_visible_caller),
     .subject = "Spring: a WebFlux service without `Mono` or `scope`",
     .level = DefaultChange::Level::operation,
     .before = "Start-up warns that it cannot see its caller.",
     .after = "The application fails to start.",
     .to_override = "`scope`"},
    {.flag = NEBIS_FLAG(requires_named_user),
     .subject = "Spring: a user object without a name or id",
     .level = DefaultChange::Level::operation,
     .before = "Its own `toString()` is the caller.",
     .after = "The call is refused.",
     .to_override = "an `IdempotentCallerResolver` bean"},
    {.flag = NEBIS_FLAG(refuses_shared_operation),
     .subject = "Spring: two methods with one `bizType`",
     .level = DefaultChange::Level::operation,
     .before = "Start-up logs a warning.",
     .after = "The application fails to start.",
     .to_override = "`shared = true`"},
    {.flag = NEBIS_FLAG(runs_aspects_before_replay),
     .subject = "Spring: aspects without an order",
     .level = DefaultChange::Level::operation,
     .before = "Only those with a name such as `PermissionAspect` run before a replay.",
     .after = "[All of them do](upgrade-older.md#repeats-of-undeclared-methods).",
     .to_override = "`@Order(2000)`"},
});

// Released, so it gets no new behaviours.
constexpr auto changes_of_0_4 = std::to_array<DefaultChange>({
    {.flag = NEBIS_FLAG(compares_whole_sender),
     .subject = "a key from the content, without a known caller",
     .level = DefaultChange::Level::operation,
     .before = "Senders are compared by the headers and cookies that may name a user.",
     .after = "They must [differ in nothing but harmless headers](../guide/callers.md#keys-from-the-content), so a "
              "callback from another address is refused.",
     .to_override = "`scope: public`, `http.unbound-names`"},
    {.flag = NEBIS_FLAG(binds_to_credentials),
     .subject = "Spring and C++: a key from a header, without a known caller",
     .level = DefaultChange::Level::operation,
     .before = "Spring binds the response to the usual credentials, and C++ to none.",
     .after = "Both bind it to [the same credentials as the gateway](../guide/callers.md#what-is-compared).",
     .to_override = "`scope: public`, `http.unbound-names`"},
    {.flag = NEBIS_FLAG(binds_to_host),
     .subject = "Spring and C++: another host name",
     .level = DefaultChange::Level::operation,
     .before = "It gets the stored response.",
     .after = "It is refused, because it may be another tenant's.",
     .to_override = "`http.unbound-names: [Host]`"},
    {.flag = NEBIS_FLAG(binds_void_calls_to_account),
     .subject = "Spring: a business key of a `void` service, for another account",
     .level = DefaultChange::Level::operation,
     .before = "The call returns as a duplicate.",
     .after = "It is refused.",
     .to_override = "`scope`, `http.unbound-names`"},
    {.flag = NEBIS_FLAG(requires_effects),
     .subject = "Spring: a method without `effects`, `mode` or `window`",
     .level = DefaultChange::Level::operation,
     .before = "Nebis guesses what it changed, and start-up logs a warning.",
     .after = "The application fails to start until it [declares its effects](../guide/spring.md#effects).",
     .to_override = "`effects`"},
    {.flag = NEBIS_FLAG(uses_declared_repeat_rules),
     .subject = "Spring: a method with only `mode` or `window`",
     .level = DefaultChange::Level::operation,
     .before = "It has the [earlier rules](upgrade-older.md#repeats-of-undeclared-methods) for repeats and refusals.",
     .after = "It has those of a method that declares its effects.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(requires_store_choice),
     .subject = "Spring: an application whose only database is MongoDB",
     .level = DefaultChange::Level::instance,
     .before = "Start-up warns that Nebis does not use it.",
     .after = "The application fails to start until a store is named.",
     .to_override = "`datasources.<name>.url`"},
});

// Released, so it gets no new rows.
constexpr auto changes_of_0_5 = std::to_array<DefaultChange>({
    {.flag = NEBIS_FLAG(enforces_step_rules),
     .subject = "A request with steps",
     .level = DefaultChange::Level::operation,
     .before = "It may go on while a step is unknown, and a retry may take another path. A step's key depends only on "
               "the request's key.",
     .after = "Caught failures are replayed, an unknown step holds the request, and a retry that differs is stopped. "
              "A new request has new step keys.",
     .to_override = "a step's [kind and arguments](../guide/steps.md#kinds-of-steps)"},
    {.flag = NEBIS_FLAG(requires_failure_expression),
     .subject = "Spring: a `DATABASE` method without `failureExpression`",
     .level = DefaultChange::Level::operation,
     .before = "A result without a visible write frees the key, and start-up logs a warning.",
     .after =
         "`void` is final. The application fails to start until a method that returns a value [says which values are "
         "failures](../guide/spring.md#effects).",
     .to_override = "`failure-expression`"},
    {.flag = NEBIS_FLAG(holds_doubtful_failures),
     .subject = "Spring: an exception after a statement that may have written",
     .level = DefaultChange::Level::operation,
     .before = "A retry runs. After a procedure, it gets the exception.",
     .after = "The outcome is unknown.",
     .to_override = "[read-only functions](../guide/spring-writes.md#read-only-functions)"},
    {.flag = NEBIS_FLAG(refuses_calls_outside_steps),
     .subject = "Spring Cloud: a call with a key from a `DATABASE` method",
     .level = DefaultChange::Level::operation,
     .before = "It is sent. After a failure, the retry may send it with another key.",
     .after = "It is refused before it is sent. It belongs in [an `EXTERNAL` step](../guide/spring-cloud.md).",
     .to_override = "mark the call as a read"},
    {.flag = NEBIS_FLAG(requires_known_payments),
     .subject = "`--free-unmentioned` with a file that lists only open records",
     .level = DefaultChange::Level::instance,
     .before = "If `--confirm-free` has the number of all unmentioned records, they are freed with a warning.",
     .after = "The file must [list the successful payments](records.md#when-a-file-frees-a-record) too.",
     .to_override = "`--explained`"},
    {.flag = NEBIS_FLAG(holds_failed_deliveries),
     .subject = "Gateway: a webhook that gets 302, 303 or 5xx, and a dtm branch that gets 302 or 303",
     .level = DefaultChange::Level::operation,
     .before = "It runs again, except after 502 and 504.",
     .after = "The outcome is unknown, except after 503 with `Retry-After`.",
     .to_override = "`release-statuses`"},
    {.flag = NEBIS_FLAG(holds_effects_outside_transaction),
     .subject = "An effect that a rollback may not have undone",
     .level = DefaultChange::Level::operation,
     .before = "A retry can repeat it.",
     .after = "[The key is held](#effects-outside-a-transaction).",
     .to_override = "depends on the case"},
});

// Add a row only for a safety rule that could stop a correct program. Where its flag is off, report each case with
// `telemetry::report_unenforced_rule`.
constexpr auto changes_of_0_6 = std::to_array<DefaultChange>({
    {.flag = NEBIS_FLAG(marks_writes),
     .subject = "Spring: a crash in a `DATABASE` method that has no transaction of its own",
     .level = DefaultChange::Level::operation,
     .before = "The outcome is unknown. An attempt that has lost its key can still commit.",
     .after = "A retry runs unless a write may have committed. An attempt that has lost its key cannot commit its "
              "first write.",
     .to_override = "`Effects.EXTERNAL`"},
    {.flag = NEBIS_FLAG(tracks_standing_effects),
     .subject = "A request with steps that fails while an effect stands",
     .level = DefaultChange::Level::operation,
     .before = "No list shows it. After a failed step, any exception that repeats ends it.",
     .after =
         "It is listed: as unfinished after an unrelated exception, and otherwise until an operator acknowledges it.",
     .to_override = "a step's `undoes` or `stays`"},
    {.flag = NEBIS_FLAG(refuses_unprotectable_methods),
     .subject = "Spring: a method that Nebis cannot run safely",
     .level = DefaultChange::Level::operation,
     .before = "It runs.",
     .after =
         "The application fails to start if a listed step has no method, a `suspend` function returns a `Result`, or "
         "there is an unknown class in a failure expression. "
         "An abandoned request whose login is more than a name resumes only with `runAsCaller`.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(frees_failures_without_effect),
     .subject = "A failure without an effect: in Spring with steps, `marksEffectStart` or Seata, and on an `atomic` "
                "C++ route",
     .level = DefaultChange::Level::operation,
     .before = "It may be replayed, and a corrected request may be a mismatch.",
     .after = "It frees the key, also for a corrected request.",
     .to_override = "`RejectedException`, `corrected-requests`"},
    {.flag = NEBIS_FLAG(refuses_keyless_repeats),
     .subject = "Drogon and cpp-httplib: a request without a key, on a route that names no key",
     .level = DefaultChange::Level::operation,
     .before = "A repeat gets the first response, even if another request has undone its effect.",
     .after = "A repeat of a success is refused as a duplicate.",
     .to_override = "`Policy::on_finished`"},
    {.flag = NEBIS_FLAG(passes_exceptions_to_server),
     .subject = "Drogon and cpp-httplib: an exception of the application",
     .level = DefaultChange::Level::operation,
     .before = "The client gets the problem `handler-failed`.",
     .after = "The server's [exception handler](../guide/cpp.md#exceptions) responds.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(limits_general_exception_rules),
     .subject = "Spring: the general `retryable-exceptions` or classifier, after a possible effect",
     .level = DefaultChange::Level::operation,
     .before = "It frees the key, so a retry can repeat the effect.",
     .after = "The key is held. Start-up names the methods that lose the list.",
     .to_override = "the operation's `retryable-exceptions` or `exception-classifier`"},
    {.flag = NEBIS_FLAG(skips_redis_for_transactions),
     .subject = "Spring: a `@Transactional` method, if the starter finds Redis by itself",
     .level = DefaultChange::Level::instance,
     .before = "Redis caches its responses.",
     .after = "It [skips Redis](../guide/locks.md#redis-as-a-cache-only). The database answers late duplicates.",
     .to_override = "`lock.cache-only: true`"},
});
static_assert(changes_of_0_6.size() <= 8, "each row is a behaviour that must be tested both ways for good");

constexpr auto changes_of_0_7 = std::to_array<DefaultChange>({
    {.flag = NEBIS_FLAG(holds_half_done_requests),
     .subject = "Spring: database work fails transiently after an earlier commit of the same `DATABASE` method",
     .level = DefaultChange::Level::operation,
     .before = "The error is replayed, and no list shows the half-done request.",
     .after = "The outcome is unknown, so the request is held and listed.",
     .to_override = "`commitsIn`, `withoutEffect`, `final-exceptions`"},
    {.flag = NEBIS_FLAG(refuses_second_calls),
     .subject = "Spring: one incoming request calls a method twice with the same header key or window",
     .level = DefaultChange::Level::operation,
     .before = "The second call gets the first one's result, although it did nothing.",
     .after = "The second call is refused as a duplicate, and the first one stands.",
     .to_override = "a `keyExpression`"},
    {.flag = NEBIS_FLAG(refuses_late_window_repeats),
     .subject = "a repeat without a key: within Spring's `window`, or on a route of Drogon or cpp-httplib",
     .level = DefaultChange::Level::operation,
     .before = "A window replays it, even if the effect has been undone since. A route refuses even a double click.",
     .after = "It gets the first response for five seconds, and is then refused as a duplicate.",
     .to_override = "`on-finished: replay`"},
    {.flag = NEBIS_FLAG(separates_rpc_accounts),
     .subject = "Spring: two Dubbo or gRPC calls with one key and different `tenant-id` or account headers",
     .level = DefaultChange::Level::operation,
     .before = "They share the key, and the second one is refused.",
     .after = "Each has its own keys, as with HTTP.",
     .to_override = "`scope: public`"},
    {.flag = NEBIS_FLAG(refuses_unsafe_entry_points),
     .subject = "Spring: a RocketMQ listener or Stream consumer without a named key, a broadcast, a TCC action, or a "
                "Dubbo service that streams or is generated. "
                "Drogon: a route that fails [the plug-in's checks](../guide/drogon.md#checks)",
     .level = DefaultChange::Level::operation,
     .before = "The application gets a warning.",
     .after = "The application fails to start, or the request fails. The error names the remedy.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(keeps_key_after_write),
     .subject = "gateway: a status such as 429 after a write, with receipts in one transaction",
     .level = DefaultChange::Level::operation,
     .before = "The status frees the key, so the retry writes again.",
     .after = "The response is replayed. [Upgrade the middleware first](../reference/receipts.md#older-middleware).",
     .to_override = "`Idempotency-Outcome: not-executed`"},
    {.flag = NEBIS_FLAG(counts_database_steps),
     .subject = "steps: a database step, several undo steps for one effect, or a step that returns an envelope",
     .level = DefaultChange::Level::operation,
     .before = "A database step's effect is listed only if an undo step names it. All undo steps are alternatives.",
     .after = "Its effect is listed unless it was undone or `stays`. The application fails to start if a step does not "
              "say which applies.",
     .to_override = "the operation's `defaults`"},
    {.flag = NEBIS_FLAG(skips_redis_for_marked_writes),
     .subject = "Spring: a `DATABASE` method above a transactional service, if the starter finds Redis by itself",
     .level = DefaultChange::Level::operation,
     .before = "It takes the lock in Redis, which also caches its responses.",
     .after = "It [skips Redis](../guide/locks.md#redis-as-a-cache-only). The database answers late duplicates.",
     .to_override = "`lock.skip-atomic: false`"},
});
static_assert(changes_of_0_7.size() <= 8, "each row is a behaviour that must be tested both ways for good");

#undef NEBIS_FLAG

/// In the order of `DefaultsVersion`.
constexpr auto changes_by_version = std::to_array<std::span<const DefaultChange>>(
    {{}, changes_of_0_3, changes_of_0_4, changes_of_0_5, changes_of_0_6, changes_of_0_7});
static_assert(changes_by_version.size() == defaults_names.size());

constexpr bool each_flag_has_one_row() {
    base::Behaviours seen;
    std::size_t rows = 0;
    for (const auto changes : changes_by_version) {
        for (const DefaultChange& change : changes)
            if (std::exchange(seen.*change.flag.member, true)) return false;
        rows += changes.size();
    }
    return rows * sizeof(bool) == sizeof(base::Behaviours);
}
static_assert(each_flag_has_one_row());

constexpr auto behaviours_by_version = [] {
    std::array<base::Behaviours, changes_by_version.size()> all{};
    for (std::size_t version = 1; version < all.size(); ++version) {
        all[version] = all[version - 1];
        for (const DefaultChange& change : changes_by_version[version]) all[version].*change.flag.member = true;
    }
    return all;
}();

template <class Predicate>
std::optional<DefaultsRule> find_rule_if(Predicate matches) {
    for (std::size_t version = 0; version < changes_by_version.size(); ++version) {
        for (const DefaultChange& change : changes_by_version[version])
            if (matches(change.flag))
                return DefaultsRule{change.flag.member, change.flag.name, defaults_names[version]};
    }
    return std::nullopt;
}

}  // namespace

std::optional<DefaultsRule> find_defaults_rule(std::string_view name) {
    return find_rule_if([&](const NamedFlag& flag) { return flag.name == name; });
}

std::optional<DefaultsRule> find_defaults_rule(base::BehaviourFlag member) {
    return find_rule_if([&](const NamedFlag& flag) { return flag.member == member; });
}

std::optional<DefaultsVersion> parse_defaults(std::string_view text) {
    const auto found = std::ranges::find(defaults_names, standard_spelling(*find_row("defaults"), text));
    if (found == defaults_names.end()) return std::nullopt;
    return static_cast<DefaultsVersion>(found - defaults_names.begin());
}

std::string default_changes_table(DefaultsVersion version) {
    const auto index = static_cast<std::size_t>(version);
    const auto changes = changes_by_version.at(index);
    if (changes.empty()) return {};
    std::string out = "| subject | applies to | `\"" + std::string(defaults_names.at(index - 1)) + "\"` | `\"" +
                      defaults_names.at(index) + "\"` | override |\n| --- | --- | --- | --- | --- |\n";
    for (const DefaultChange& change : changes) {
        const std::string_view level = change.level == DefaultChange::Level::instance ? "instance" : "operation";
        for (const std::string_view cell : {change.subject, level, change.before, change.after, change.to_override})
            out.append("| ").append(cell).append(" ");
        out += "|\n";
    }
    return out;
}

}  // namespace nebis::config

const nebis::base::Behaviours& nebis::base::behaviours_of(DefaultsVersion version) noexcept {
    return config::behaviours_by_version[static_cast<std::size_t>(version)];
}
