// SPDX-License-Identifier: Apache-2.0
#ifndef NEBIS_NEBIS_H
#define NEBIS_NEBIS_H

// The C API of libnebis.so. See bindings/c/README.md.
//
// Nebis calls back into the program only through functions that you register, and lets no exception escape.
// Arguments are copied before a function returns. Engines, operations and queues are thread-safe. A call may move
// between threads, but only `nebis_holds_lease` and `nebis_cancel` may run at the same time as another function on it.
// An engine does not survive fork(); open a new one in the child.
//
// Later versions only add functions, enumerators, and members at the end of structs:
//
// - Zero a struct that you pass in, and set its `size` to its sizeof. Members that your header lacks count as zero.
// - Structs that Nebis returns are reached through one pointer each, so they may be longer than you know.
// - `nebis_bytes`, `nebis_header`, `nebis_response` and `nebis_parameter` never change, because they are embedded in
//   other structs or are elements of arrays.

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// NOLINTBEGIN(modernize-*): this header is C

#define NEBIS_API_VERSION 9

typedef struct nebis_engine nebis_engine;
typedef struct nebis_operation nebis_operation;
typedef struct nebis_call nebis_call;
typedef struct nebis_queue nebis_queue;
typedef struct nebis_resolution nebis_resolution;

/// Bytes with a length. They need no terminating zero, but those that Nebis returns have one.
typedef struct nebis_bytes {
    const char* data;
    size_t size;
} nebis_bytes;

typedef struct nebis_header {
    nebis_bytes name;
    nebis_bytes value;
} nebis_header;

typedef enum nebis_status {
    NEBIS_OK = 0,
    NEBIS_MISCONFIGURED = 1,  ///< a setting, table or right is wrong or missing
    NEBIS_INVALID = 2,        ///< invalid input, such as a forged token
    NEBIS_UNAVAILABLE = 3,    ///< a server is unavailable or overloaded
    NEBIS_MISUSE = 4,         ///< a null argument, or a function that does not fit the state of the call
    NEBIS_TIMEOUT = 5,
    NEBIS_ROLL_BACK = 6,  ///< roll your transaction back, then call `nebis_end_transaction`
    NEBIS_INTERNAL = 7,
    NEBIS_STALE = 8  ///< the record has changed since it was inspected; nothing was done
} nebis_status;

/// The library's NEBIS_API_VERSION. It serves programs that were compiled for a version from 7 to this one.
uint32_t nebis_api_version(void);
/// The library's release, such as "0.2.0".
const char* nebis_version(void);
/// The message, with its remedy, of the last function that failed on this thread. Valid until the next one fails.
const char* nebis_last_error(void);
/// A stable name for that error, such as "token-expired"; may be empty.
const char* nebis_last_error_code(void);
/// Frees a string that a function returned through a `char**`.
void nebis_free(char* text);

// ---- engine

enum {
    NEBIS_IGNORE_ENVIRONMENT = 1,  ///< do not read NEBIS__… variables
    NEBIS_QUEUE_LOG = 2            ///< keep log lines for `nebis_next_log` instead of writing them to stderr
};

typedef struct nebis_options {
    size_t size;
    const char* file;         ///< the configuration file, or null
    const char* text;         ///< without a file: its YAML or JSON text, or null for the defaults
    const char* const* sets;  ///< "a.b=c", as for `--set`; the list ends with a null pointer and may be null
    uint32_t flags;
} nebis_options;

/// Opens an engine with the standard drivers, and checks its store.
nebis_status nebis_open(const nebis_options* options, nebis_engine** engine);
/// Answers new calls as unavailable and waits for the running ones. Returns NEBIS_TIMEOUT if some remain.
nebis_status nebis_drain(nebis_engine* engine, int64_t timeout_millis);
/// Cancels the non-blocking calls whose handlers have not been asked to run, drains the engine, and frees it with its
/// operations. No other thread may be using these handles. Calls and records that have not been freed stay valid.
void nebis_close(nebis_engine* engine);

/// The metrics in Prometheus text format.
nebis_status nebis_metrics(nebis_engine* engine, char** text);
/// The last known state, without waiting: {"ready":true,"draining":false,"unavailable":["lock"],"warnings":[]}.
nebis_status nebis_health(nebis_engine* engine, char** json);
/// Tries the lock service of the section `lock` once, which takes about a second at most for each address. Returns
/// NEBIS_OK if it responds or there is none. The error code "redis-no-connection" means that none of the configured TCP
/// addresses of a Redis accepts a connection.
nebis_status nebis_check_lock(nebis_engine* engine);
/// With NEBIS_QUEUE_LOG: takes the oldest log line, a JSON object, or returns NEBIS_TIMEOUT. At most 1,024 lines wait.
nebis_status nebis_next_log(nebis_engine* engine, int64_t timeout_millis, char** json);

/// Creates a signed one-time token for an operation name and a caller, which may be empty.
nebis_status nebis_create_token(nebis_engine* engine, const char* operation, nebis_bytes principal, nebis_bytes tenant,
                                char** token);
/// Returns the idempotency key of a valid token. Operations with `key-from-token` do this themselves.
nebis_status nebis_verify_token(nebis_engine* engine, nebis_bytes token, const char* operation, nebis_bytes principal,
                                nebis_bytes tenant, char** key);

// ---- operations

/// Registers an operation. `settings` is its policy in code: a null-terminated list of "key=value" with the operation
/// keys of the configuration, such as "mode=atomic" or "retryable-exceptions=A,B". The configuration's section
/// `operations.<name>` overrides them. These keys exist only here:
///
/// - "own-key=<description>": the key is `nebis_request.key`. The store records the description as the key rule.
/// - "own-transaction=true": `hooked` mode, in which the program begins and ends the global transaction itself.
/// - "sql-dialect=mariadb", "mysql", "tidb", "postgres" or "h2": the program calls `nebis_claim`, so that
///   "claim=inside" is allowed. Choose "mysql" for a MariaDB with innodb_rollback_on_timeout.
/// - "request-forms=true": every instance sets `nebis_request.received` and names callers as this one does. If the
///   store does not know the operation yet, requests then never look for records under their earlier keys.
/// - "only-arguments=true": no request has a client's key, so the key rules `automatic` and `all-parameters` are one.
/// - "application=<name>", "program=<name>": without a `service`, an operation of another application is refused. The
///   first names decide if both applications have one, and otherwise the second.
/// - "steps=reserve,charge": the operation's effects are in these steps. See docs/steps.md.
/// - "step-of=<parent>": the operation "<parent>.<step>" is a step. Register the parent first.
/// - "step-kind=ordered", "independent", "optional" or "lookup": what waits for that step's outcome.
/// - "undoes=charge,second-bank": the steps whose effects that step reverses.
/// - "stays=true": that step's effect may stay if the request fails.
/// - "local=true": that step writes only to the service's own database.
/// - "extent=whole" or "part": how much of those effects that step reverses.
/// - "refusable=true": that step can end with NEBIS_REJECTED, or return a failure.
/// - "spring=true": the program applies `effects` and `failure-expression`, as the Spring starter does.
/// - "marks-writes=true": its calls have NEBIS_MARKS_WRITES. `lock.skip-atomic` covers them.
nebis_status nebis_register(nebis_engine* engine, const char* name, const char* const* settings,
                            nebis_operation** operation);
/// The effective value of one of the operation's settings, such as "duplicate-handler". Two further keys are
/// "log.exception-text" and "unstored-members". The latter lists, with commas, the JSON members that keep a response
/// from being stored. It is empty with sealing.
nebis_status nebis_operation_setting(nebis_operation* operation, const char* key, char** value);
/// What `noise` and `default-noise` leave out of a function's arguments: one JSON pointer a line, in which `*` stands
/// for one level.
nebis_status nebis_argument_noise(nebis_operation* operation, char** pointers);

enum {
    /// The handler writes rows in a transaction of its own, beside its effect in another system. An unknown outcome is
    /// then settled as NEBIS_DONE only with NEBIS_ROWS_REPAIRED.
    NEBIS_OWN_ROWS = 1,
    /// After the retention, the same key stands for a new request, which gets a new `nebis_provider_key`.
    NEBIS_WINDOW = 2
};

/// Adds these traits to an operation. Call it before the operation's first request.
nebis_status nebis_declare_traits(nebis_operation* operation, uint64_t traits);

// ---- calls

enum {
    NEBIS_CALLER_CHANGED = 1,  ///< `previous_principal` and `previous_tenant` are set
    /// With `received`: the arguments may differ between retries, so a record that has their hash is never a mismatch.
    NEBIS_ARGUMENTS_VARY = 2,
    NEBIS_HEADERS_ARE_NEW = 4,  ///< an earlier release of your program passed no headers; its records still answer
    NEBIS_MARKS_WRITES = 8,     ///< see `nebis_mark_write`
    /// An earlier release of your program did not set `received`. Its records still answer.
    NEBIS_RECEIVED_IS_NEW = 16,
    /// For the Spring starter: the earlier keys, callers and forms are those of earlier releases of Nebis. They end by
    /// themselves, and `check-previous-keys` does not govern them. `received->received` may be an earlier form.
    NEBIS_SPRING_KEYS = 32,
    /// With `NEBIS_SPRING_KEYS`: `received` is not hashed. It has the `body`, `received` and `previous_key` that an
    /// earlier release gave this request.
    NEBIS_SPRING_EARLIER_CONTENT = 64
};

enum {
    /// Your function returns nothing, and other users or jobs may repeat its key. Only accounts are compared.
    NEBIS_NO_RESPONSE = 1,
    /// For the Spring starter: the records are shared with its release 0.3.0, and `session` replaces the servlet's
    /// cookie.
    NEBIS_SPRING_RECORDS = 2,
    NEBIS_SPRING_ACCOUNT_KEYS = 4,  ///< with the former: headers such as X-Tenant-Id have their own keys
    /// `session` holds nothing now, or has ended. It still gets what was stored for it.
    NEBIS_EMPTY_SESSION = 8,
    /// The headers are those of a remote procedure call, which another instance of the calling service
    /// may repeat. Only accounts and common credentials are compared.
    NEBIS_SERVICE_CALL = 16
};

/// Who sent the HTTP request that causes a call. A stored response goes only to its own sender, and a repeat from
/// another one is refused with the problem "other-credential". See docs/keys.md.
typedef struct nebis_sender {
    size_t size;
    /// All of them, including Host and Cookie. With NEBIS_SPRING_RECORDS, a call within the process also has the name
    /// ":inherited:", and that prefix before each header of the request that makes the call.
    const nebis_header* headers;
    size_t header_count;
    nebis_bytes query;
    nebis_bytes address;  ///< the IP address of the connection's other end
    nebis_bytes session;  ///< the id of a session in which your application keeps something
    /// With NEBIS_SPRING_RECORDS: the verified caller, which the request's keys may leave out. Null `data` means none.
    nebis_bytes principal;
    nebis_bytes tenant;
    uint64_t flags;
} nebis_sender;

typedef struct nebis_request {
    size_t size;
    nebis_bytes key;  ///< for an operation with "own-key"
    nebis_bytes method;
    nebis_bytes path;
    nebis_bytes query;
    nebis_bytes content_type;
    nebis_bytes body;
    const nebis_header* headers;
    size_t header_count;
    nebis_bytes principal;  ///< the authenticated caller
    nebis_bytes tenant;
    nebis_bytes request_id;  ///< for tracing only
    int arguments;           ///< nonzero: `body` is a JSON object of a function's arguments, by name
    /// The route's decoded parameters, such as "id" of /orders/{id}, for `#parameters['id']`. At most 256.
    const nebis_header* parameters;
    size_t parameter_count;
    /// With `arguments`: the request from which a framework made them, or null. Its method, path, query, content type
    /// and body are hashed in their place. Key rules still read the arguments, and records made without it are found.
    const struct nebis_request* received;
    /// The caller as an earlier release of your program named it. Its records still answer.
    nebis_bytes previous_principal;
    nebis_bytes previous_tenant;
    uint64_t flags;  ///< NEBIS_CALLER_CHANGED and the others of its enum
    /// Business fields that you computed, such as "order" and "SO-1". At most 8; their names have letters, digits, '.',
    /// '_' and '-'. They are not redacted. A setting "business-fields.<name>" replaces the field of that name.
    const nebis_header* fields;
    size_t field_count;
    const struct nebis_message* message;  ///< the broker's message that causes the request, or null
    const nebis_sender* sender;           ///< set it for every HTTP request; otherwise null
    /// For a step: the call of its request, whose handler is running. Several threads may use it for this at once. The
    /// other members are then optional. They reach the step's resolver and business fields.
    const nebis_call* parent;
    nebis_bytes item;  ///< tells apart the calls of a step in a loop; at most 256 bytes
    /// For a step: the bytes that must be the same in a retry. With null `data`, they are `body`.
    nebis_bytes step_arguments;
    /// With `nebis_on_abandoned`: whatever else your callback needs to run this request again. With `arguments`, it is
    /// stored in place of `body`.
    nebis_bytes saved_arguments;
    /// With `key`: the key that an earlier release of your program gives this request, if it differs. A record under
    /// it still answers. Otherwise it is reserved, so no request may have it as its `key`.
    nebis_bytes previous_key;
} nebis_request;

/// What is stored and replayed. Credentials, such as Set-Cookie and Authorization, reach only the first caller.
typedef struct nebis_response {
    int status;
    const nebis_header* headers;
    size_t header_count;
    nebis_bytes body;
} nebis_response;

typedef enum nebis_certainty {
    NEBIS_DONE = 0,          ///< the effect happened: SUCCESS
    NEBIS_NOT_EXECUTED = 1,  ///< certainly no effect: FAIL, and the key may run again
    NEBIS_REJECTED = 2,      ///< a final refusal: REJECTED
    NEBIS_UNKNOWN = 3,       ///< the effect may have happened: UNKNOWN
    NEBIS_UNLISTED = 4       ///< an exception that the operation's classifier and lists decide about
} nebis_certainty;

enum {
    /// With NEBIS_DONE: the response is an HTTP response, and the gateway's rules apply. `nebis_http_certainty` decides
    /// what happens to the record, except that a resolver is also asked about a 500. All headers but the unsafe ones
    /// are stored. `nebis_http_response` gives the first caller the rest.
    NEBIS_HTTP_RULES = 1,
    /// `retryable-exceptions` does not free the key of this failure.
    NEBIS_IGNORE_RETRYABLE_LIST = 2,
    /// `exception-classifier` does not free the key of this failure.
    NEBIS_IGNORE_CLASSIFIER_RETRY = 4,
    /// For a resolver or an operator, with NEBIS_DONE: the rows of an operation with NEBIS_OWN_ROWS show the effect.
    NEBIS_ROWS_REPAIRED = 8,
    /// With an unknown outcome: its text has none of the application's data, so logs and notes may show it.
    NEBIS_SAFE_TEXT = 16
};

/// How your handler ended.
typedef struct nebis_result {
    size_t size;
    nebis_certainty certainty;
    /// For a failure, `body` is its message. It is stored, with `status` (0 means 422), only if it is a refusal.
    nebis_response response;
    int not_stored;  ///< nonzero with NEBIS_DONE: the value could not be encoded; duplicates learn only that it is done
    /// The exception's type name, then those of its base types. The list ends with a null pointer and may be null.
    const char* const* exception_types;
    uint64_t flags;  ///< NEBIS_HTTP_RULES and the flags beside it
    /// For a request that fails because a step did: the `step_id` of that step's answer; otherwise 0.
    uint64_t failed_step;
} nebis_result;

typedef struct nebis_attempt {
    nebis_bytes key;  ///< never log it; for another system, use `nebis_provider_key`
    nebis_bytes trace_id;
    nebis_bytes transaction_id;  ///< from a configured coordinator, to pass to its branches
    uint64_t fencing_token;      ///< 0: the handler runs without a record
    uint32_t number;             ///< starts at 1
    nebis_bytes request_id;      ///< that of the request, or one that is derived from the key
} nebis_attempt;

typedef enum nebis_outcome {
    NEBIS_OUTCOME_FRESH = 0,        ///< your handler ran; return its own value or exception
    NEBIS_OUTCOME_REPLAYED = 1,     ///< `response` is that of an earlier attempt
    NEBIS_OUTCOME_IN_PROGRESS = 2,  ///< another attempt is running
    NEBIS_OUTCOME_MISMATCH = 3,     ///< the key was used for a different request
    NEBIS_OUTCOME_UNKNOWN = 4,      ///< the record is UNKNOWN and waits to be settled
    NEBIS_OUTCOME_DUPLICATE = 5,    ///< a repeat in `mark` mode, or with `on-finished: refuse`
    NEBIS_OUTCOME_FENCED_OFF = 6,   ///< your handler lost its lease, and its result is not recorded
    NEBIS_OUTCOME_UNAVAILABLE = 7,  ///< a store is unavailable or overloaded
    NEBIS_OUTCOME_REFUSED = 8       ///< no valid key or token, another sender's key, or the caller is over its quota
} nebis_outcome;

typedef struct nebis_answer {
    nebis_outcome outcome;
    nebis_response response;
    int rejected;              ///< the record is REJECTED, and `response` has the refusal's status and message
    nebis_bytes refusal_type;  ///< then: the first of its `exception_types`; may be empty
    int not_stored;            ///< the request is done, but its response is not stored
    int recorded;              ///< 0 with NEBIS_OUTCOME_FRESH: the result is valid, but not yet durably stored
    int produced;              ///< a response producer of the configuration made `response` for a refused duplicate
    int64_t retry_after_millis;
    nebis_bytes message;  ///< why there is no response, for the caller
    nebis_bytes problem;  ///< the same as a type of docs/reference/problems.md, such as "in-progress"; or empty
    uint32_t step_id;     ///< for a step: identifies it within the attempt of its request.
    /// With `rejected`: this is the replay of a step's NEBIS_NOT_EXECUTED, after which the request went on. `response`
    /// and `refusal_type` are those of that failure.
    int not_executed;
} nebis_answer;

/// Claims the request's key, or answers from its record. It blocks while a duplicate waits. After NEBIS_OK, run your
/// handler if `nebis_get_answer` returns null, and free the call in any case.
nebis_status nebis_begin(nebis_operation* operation, const nebis_request* request, nebis_call** call);
/// Null until the call has ended. Valid until the call is freed.
const nebis_answer* nebis_get_answer(const nebis_call* call);
/// Null if your handler was not asked to run. Valid until the call is freed.
const nebis_attempt* nebis_get_attempt(const nebis_call* call);
/// The 32 hex digits that a running handler sends to another system as its idempotency key or reference. They stay the
/// same until the request is known to have had no effect. It fails in `atomic` mode if the request's key is its
/// content. Free `*key` with `nebis_free`.
nebis_status nebis_provider_key(const nebis_call* call, char** key);
/// Nonzero while the lease, which the engine renews, is certainly held. Check it before an effect that cannot be
/// undone.
int nebis_holds_lease(const nebis_call* call);
/// Records your handler's result and ends the call. Not for a call with your own transaction.
nebis_status nebis_finish(nebis_call* call, const nebis_result* result);
/// The HTTP response that the gateway would send for the answer, such as a problem document. Valid until the call is
/// freed.
nebis_status nebis_http_response(nebis_call* call, const nebis_response** response);
/// Frees a call. If your handler was asked to run and has no result, the outcome is unknown. A non-blocking call whose
/// handler was not asked to run is cancelled; do not free one while another thread takes calls from its queue.
void nebis_free_call(nebis_call* call);

// ---- non-blocking calls
//
// Each `nebis_begin_async` and each `nebis_finish_async` makes its call ready once. Watch the queue's descriptor in
// your event loop, and take the calls that are ready. No thread waits for a call, in your program or in Nebis.

/// Creates a queue, usually one for each event loop. It may serve several engines.
nebis_status nebis_create_queue(nebis_queue** queue);
/// A descriptor that is readable while a call is ready. Do not read or close it. On Windows it is the HANDLE of an
/// event; convert it with LongToHandle.
int nebis_queue_descriptor(const nebis_queue* queue);
/// Takes a call that is ready, or returns null at once. Run your handler if `nebis_get_answer` returns null for it.
nebis_call* nebis_next_ready(nebis_queue* queue);
/// The same, but waits up to `timeout_millis` for a call. Do not free the queue meanwhile.
nebis_call* nebis_wait_ready(nebis_queue* queue, int64_t timeout_millis);
/// Closes the descriptor, and cancels the calls whose handlers have not been asked to run. Free the calls yourself.
void nebis_free_queue(nebis_queue* queue);

/// Like `nebis_begin`, but returns at once. Until `nebis_next_ready` returns the call, you may only cancel or free it.
/// Returns NEBIS_MISUSE with the code "own-transaction" for "mode=atomic" and "own-transaction=true".
nebis_status nebis_begin_async(nebis_operation* operation, const nebis_request* request, nebis_queue* queue,
                               void* context, nebis_call** call);
/// The `context` of `nebis_begin_async`; null for a blocking call.
void* nebis_get_context(const nebis_call* call);
/// Like `nebis_finish`, but returns at once. The result is recorded even if you free the call before it is ready.
nebis_status nebis_finish_async(nebis_call* call, const nebis_result* result);
/// Ends a duplicate's wait and gives back a claim. The call still becomes ready, with an answer. That is usually
/// NEBIS_OUTCOME_IN_PROGRESS. A call that has a result or an answer is not affected.
/// Returns NEBIS_MISUSE with the code "handler-running" once `nebis_next_ready` has asked your handler to run, because
/// only you know whether it started. If it did not, finish the call with NEBIS_NOT_EXECUTED. That completes the
/// cancellation, and a waiting duplicate runs instead.
nebis_status nebis_cancel(nebis_call* call);

// ---- rules for HTTP servers and message consumers

/// What an HTTP response says about the effect: NEBIS_NOT_EXECUTED for statuses such as 429, NEBIS_UNKNOWN for statuses
/// such as 504, and otherwise NEBIS_DONE. See docs/cpp/servers.md.
nebis_certainty nebis_http_certainty(const nebis_response* response);
/// Zero for a header that must not be replayed: a credential, or one that belongs to one connection, such as Date.
int nebis_http_may_replay(nebis_bytes header_name);
/// Makes the problem document for a refusal of your own. `type` is a word of docs/reference/problems.md, such as
/// "duplicate", and an empty `detail` gives its standard text. Retry-After is sent if `retry_after_millis` is positive.
nebis_status nebis_http_problem(const char* type, nebis_bytes detail, int64_t retry_after_millis,
                                const nebis_response** response);
/// Frees a response of `nebis_http_problem`.
void nebis_free_problem(const nebis_response* response);

typedef enum nebis_redelivery {
    NEBIS_REDELIVERY_WAIT = 0,  ///< Nebis cannot answer yet; deliver the message again, and count no attempt
    NEBIS_REDELIVERY_HOLD = 1,  ///< keep the message until an operator has settled its record or removed the fault
    NEBIS_REDELIVERY_FAIL = 2   ///< waiting does not help; apply your own error handling
} nebis_redelivery;

/// What a consumer does with a message whose answer has this `problem`.
nebis_redelivery nebis_redelivery_for(nebis_bytes problem);

/// Whether the name of a header suggests an account or a credential.
int nebis_names_caller(nebis_bytes header_name);

/// The gRPC status code for a `problem`. `http_status` counts only for "rejected".
int nebis_grpc_code(nebis_bytes problem, int http_status, int handler_ran);

enum {
    NEBIS_SQL_REFUSAL = 1,        ///< the server did not apply the statement
    NEBIS_SQL_TRANSIENT = 2,      ///< the same statement may succeed later
    NEBIS_SQL_SESSION_FAULT = 4,  ///< PostgreSQL or a pooler can also send it after a commit
    NEBIS_SQL_CONFLICT = 8        ///< the statement lost against another transaction, or was cancelled
};

/// What an SQL error says about the statement that caused it, as a sum of those values. `mysql_number` is the error
/// number of MySQL, MariaDB or TiDB, and otherwise 0.
unsigned nebis_sql_error_traits(nebis_bytes sqlstate, int mysql_number);

// ---- your own message consumer
//
// For each message: `nebis_admit`. If the decision is NEBIS_RUN, make the call and pass its end to `nebis_report`. Then
// carry out the decision, and free the delivery.

typedef struct nebis_consumer nebis_consumer;
typedef struct nebis_delivery nebis_delivery;
typedef struct nebis_review nebis_review;

typedef enum nebis_broker { NEBIS_KAFKA = 0, NEBIS_RABBITMQ = 1, NEBIS_ROCKETMQ = 2 } nebis_broker;

enum {
    NEBIS_ID_IS_KEY = 1,    ///< without a key rule, the key is the message's id and not its content
    NEBIS_ANY_ADDRESS = 2,  ///< the address and the type do not count in the request hash
    NEBIS_REDELIVERED = 4,
    NEBIS_NEAR_DELIVERY_LIMIT = 8  ///< the broker may soon drop the message
};

typedef struct nebis_message {
    size_t size;
    nebis_broker broker;
    nebis_bytes id;       ///< AMQP's `message-id`, or RocketMQ's keys, sorted and joined by spaces
    nebis_bytes topic;    ///< or the exchange to which the producer sent it
    nebis_bytes routing;  ///< the record key, the routing key or the tag
    nebis_bytes type;
    nebis_bytes body;       ///< read only for NEBIS_ID_IS_KEY
    nebis_bytes position;   ///< "topic/partition@offset", the queue, or "topic/message id"
    nebis_bytes partition;  ///< such as "orders/3"; empty if rewinds are not to be detected
    int64_t offset;
    int64_t timestamp;  ///< milliseconds since 1970
    const nebis_header* headers;
    size_t header_count;
    uint64_t flags;
    nebis_bytes origin;  ///< see `nebis_register_origin`
} nebis_message;

enum {
    NEBIS_OWN_ERROR_HANDLING = 1,  ///< you retry and dead-letter failed messages, except during an outage
    NEBIS_PARK_UNKNOWN = 2,        ///< park a message whose outcome is unknown or whose record is damaged
    NEBIS_PAUSE_ON_OUTAGE = 4
};

/// Registers a consumer of one topic or queue. It is thread-safe, and lives as long as the engine.
nebis_status nebis_register_consumer(nebis_operation* operation, nebis_broker broker, const char* group,
                                     const char* dead_letter, uint64_t flags, nebis_consumer** consumer);

/// Registers a virtual host or namespace from which the operation consumes; write "/" for the default one. With
/// NEBIS_ID_IS_KEY, equal ids of two origins are then two messages. Call it before that origin's first message. It
/// blocks.
nebis_status nebis_register_origin(nebis_operation* operation, const char* origin);

/// Names the virtual host or namespace of a consumer's queue, so that queues of one name have their
/// own lists of parked messages. Call it after `nebis_register_origin`, and before the consumer's start and first
/// message.
nebis_status nebis_set_consumer_origin(nebis_consumer* consumer, const char* origin);

/// Your dead-letter queue. One thread of Nebis calls these functions.
typedef struct nebis_dead_letters {
    size_t size;
    void* context;
    /// Returns nonzero while your consumer takes messages.
    int (*is_running)(void* context);
    /// Shows each parked copy to `nebis_review_copy`. Returns zero if the broker fails.
    int (*review)(void* context, nebis_review* review);
    /// Called inside `nebis_review_copy`. Handles that copy as the original message, beginning with `nebis_admit`.
    void (*resend)(void* context);
} nebis_dead_letters;

/// Starts the thread that saves the handled offsets, serves `nebis parked`, and takes up settled messages.
nebis_status nebis_start_consumer(nebis_consumer* consumer, const nebis_dead_letters* dead_letters);
/// Waits for that thread to end. `nebis_close` also does this.
void nebis_stop_consumer(nebis_consumer* consumer);
/// Returns nonzero if you must remove the parked copy that has these headers.
int nebis_review_copy(nebis_review* review, const nebis_header* headers, size_t header_count);

typedef enum nebis_action {
    NEBIS_RUN = 0,
    NEBIS_ACKNOWLEDGE = 1,
    NEBIS_RETRY = 2,    ///< keep the message, and admit it again after the delay; in `resend`, just return
    NEBIS_REQUEUE = 3,  ///< the same, but let other messages go first if their order is free
    NEBIS_PARK = 4,     ///< store a copy with the added headers, call `nebis_confirm_parked`, and acknowledge
    NEBIS_PASS_ON = 5   ///< apply `nebis_redelivery_for`, or your own error handling
} nebis_action;

typedef struct nebis_decision {
    nebis_action action;
    int64_t delay_millis;
    const nebis_header* headers;
    size_t header_count;
} nebis_decision;

typedef enum nebis_handling {
    NEBIS_HANDLED = 0,
    NEBIS_HANDLED_BEFORE = 1,
    NEBIS_HANDLER_FAILED = 2,
    NEBIS_HANDLER_REFUSED = 3,  ///< it failed because of this message, which is no sign of an outage
    NEBIS_NOT_HANDLED = 4,      ///< the answer has a `problem`
    NEBIS_UNREADABLE = 5        ///< you could not make the whole request
} nebis_handling;

/// Decides whether `request.message` may run now. It may read the store.
nebis_status nebis_admit(nebis_consumer* consumer, const nebis_request* request, nebis_delivery** delivery);
/// Makes the next decision after NEBIS_RUN. `detail` describes a failure as "TYPE: text". A parked copy gets a
/// handler's text only with `log.exception-text`.
nebis_status nebis_report(nebis_delivery* delivery, nebis_handling handling, nebis_bytes problem, nebis_bytes detail);
/// Valid until the next function on the delivery.
const nebis_decision* nebis_get_decision(const nebis_delivery* delivery);
/// Counts and logs the parked message, and lists it for `nebis parked`.
nebis_status nebis_confirm_parked(nebis_delivery* delivery);
void nebis_free_delivery(nebis_delivery* delivery);

// ---- unknown outcomes

typedef enum nebis_record_status {
    NEBIS_RECORD_PROCESSING = 0,
    NEBIS_RECORD_SUCCESS = 1,
    NEBIS_RECORD_FAIL = 2,
    NEBIS_RECORD_REJECTED = 3,
    NEBIS_RECORD_UNKNOWN = 4,
    NEBIS_RECORD_MARKED = 5
} nebis_record_status;

/// A record as it was when it was read. Times are milliseconds since 1970, by the store's clock.
typedef struct nebis_record {
    nebis_bytes id;  ///< as in the log and in `nebis records`
    nebis_record_status status;
    uint32_t attempts;
    uint64_t version;  ///< the fencing token of the last attempt
    int64_t create_time;
    int64_t update_time;
    int64_t expire_time;
    nebis_bytes transaction_id;  ///< in `hooked` mode
    nebis_response response;     ///< for SUCCESS and REJECTED
    int not_stored;              ///< the request is done, but its response is not stored
} nebis_record;

/// Reads the record of a request's key. `*record` is null if there is none. It blocks.
nebis_status nebis_inspect(nebis_operation* operation, const nebis_request* request, const nebis_record** record);
/// Sets the outcome of a record that `nebis_inspect` returned as UNKNOWN, and writes `reason` to the audit log. The
/// certainty must be NEBIS_DONE, NEBIS_REJECTED or NEBIS_NOT_EXECUTED. Returns NEBIS_STALE if the record's version or
/// status has changed since. It blocks.
nebis_status nebis_settle(const nebis_record* record, const nebis_result* result, const char* reason);
void nebis_free_record(const nebis_record* record);

/// Sets `*repeat` to nonzero if this same request has a record that would answer it: one that is neither FAIL nor
/// expired. It claims nothing, and blocks.
nebis_status nebis_is_repeat(nebis_operation* operation, const nebis_request* request, int* repeat);
/// Notes the request as its caller's latest, in any operation. Requests get the same `*series` for as long as their
/// caller sends no other, on any instance. A stored response of an earlier series may describe a state that has been
/// undone since, as in "disable, enable, disable". It needs the admin tables, and blocks.
nebis_status nebis_note_request(nebis_operation* operation, const nebis_request* request, uint64_t* series);
/// For a request whose key is its content: returns nonzero if a stored success is too old to be replayed as the answer
/// to a double click.
int nebis_is_late_repeat(int64_t millis_after_response);
/// Returns nonzero if the caller may have undone the first request before it sent the repeat. A series is 0 if
/// `nebis_note_request` has failed. The time is negative if the repeat arrived while the first request was running.
int nebis_may_be_undone(uint64_t first_series, uint64_t series, int64_t millis_after_response);
/// For tests: deletes all records of an operation, with their cached responses and locks. It blocks.
nebis_status nebis_clear_records(nebis_operation* operation);
/// For tests: a retry finds the call as if its process had been killed and its lease had expired. No
/// result is written. Roll the call's transaction back first, and free the call only after the retry. The engine also
/// stops sparing expired leases in that table after a start-up or an outage. It blocks.
nebis_status nebis_simulate_crash(nebis_call* call);

/// Replaces the login with which a section, such as "datasources.primary" or "lock", opens new connections. Its driver
/// must be mysql, postgres or redis. After a second, connections of another user are replaced before their next use.
nebis_status nebis_set_login(nebis_engine* engine, const char* section, const char* username, const char* password);

/// An attempt whose outcome is unknown.
typedef struct nebis_question {
    nebis_bytes operation;
    nebis_bytes key;  ///< never empty
    nebis_bytes principal;
    nebis_bytes tenant;
    uint64_t fencing_token;
    int64_t timeout_millis;        ///< return within this time
    const nebis_request* request;  ///< the duplicate that causes the question; null if an operator asks
    nebis_bytes provider_key;      ///< what `nebis_provider_key` gave that attempt
} nebis_question;

/// Looks the outcome up in your own data, and reports it with `nebis_resolve`. Otherwise the record stays UNKNOWN.
/// It runs inside `nebis_begin` or on a thread of Nebis, on several at once, and may block. It must not close the
/// engine. Its arguments are valid until it returns.
typedef void (*nebis_resolver)(void* context, const nebis_question* question, nebis_resolution* resolution);

/// Like `nebis_register`, with a resolver for "on-unknown=ask". It is not called after `nebis_close` has returned.
nebis_status nebis_register_with_resolver(nebis_engine* engine, const char* name, const char* const* settings,
                                          nebis_resolver resolver, void* context, nebis_operation** operation);
/// Takes a resolver's finding, as `nebis_settle` does. Use NEBIS_NOT_EXECUTED only if the effect cannot happen later.
nebis_status nebis_resolve(nebis_resolution* resolution, const nebis_result* result);

// ---- steps

/// Add this header to the value of a step, or of its request, that reports a failure although its
/// status is below 400. It is removed from a request's response.
#define NEBIS_RETURNED_FAILURE_HEADER "Nebis-Returned-Failure"

typedef enum nebis_step_report {
    NEBIS_STEP_WROTE_NOTHING = 0,  ///< the step's value is stored, but it alone does not keep a failed request open
    NEBIS_STEP_UNREADABLE = 1,     ///< you cannot use its replayed result; the request stops until that is corrected
    NEBIS_STEP_INTERRUPTED = 2,    ///< a step's result did not reach your handler; only a retry continues the request
    /// The step returns nothing, so a replay with `not_stored` does not stop the request.
    NEBIS_STEP_NEEDS_NO_VALUE = 3,
    /// Your handler is about to have an effect outside its steps. Unless the request then ends, it is stopped, also
    /// after a crash. If this fails, do not start the effect. It blocks.
    NEBIS_REQUEST_BEFORE_EFFECT = 4,
    NEBIS_REQUEST_HAD_EFFECT = 5,     ///< the same afterwards; it does not block, and may not survive a crash
    NEBIS_REQUEST_HAD_NO_EFFECT = 6,  ///< no effect that you have reported has happened
    /// Like NEBIS_STEP_UNREADABLE, for a step that had written in a transaction of the request that was rolled back.
    NEBIS_STEP_LOST_ROWS = 7,
    /// Report it before `nebis_prepare` if the transaction has written no rows. If a step's refusal is then all that
    /// has happened, a corrected request may take the key.
    NEBIS_REQUEST_COMMITS_NO_ROWS = 8
} nebis_step_report;

/// Tells a running request about one of its steps. NEBIS_STEP_INTERRUPTED and the reports about the request itself
/// also take a `step_id` of 0. Several threads may call it at once.
nebis_status nebis_report_step(const nebis_call* request, uint32_t step_id, nebis_step_report report);

/// Call it if you cannot use a step's replayed success. It returns zero unless the step has "on-unknown=retry".
/// Otherwise call the step again, which then runs with the same provider key. If that run fails, the request stays
/// unfinished.
int nebis_allow_second_run(const nebis_call* request, uint32_t step_id);

/// Zero if none of a running request's steps can have had an effect, in this attempt or an earlier
/// one.
int nebis_has_step_effects(const nebis_call* request);

typedef struct nebis_step_state {
    nebis_bytes name;
    nebis_bytes item;
    nebis_certainty certainty;  ///< never NEBIS_UNLISTED
    nebis_response response;    ///< the value or the refusal
    int not_stored;
} nebis_step_state;

/// An unfinished request that its client has not retried.
typedef struct nebis_abandoned {
    const nebis_request* request;          ///< with its caller and `saved_arguments`, but without credentials
    const nebis_step_state* const* steps;  ///< those that have started
    size_t step_count;
    int64_t age_millis;  ///< since its first attempt
    /// Zero if a part of the request was redacted, its caller was a credential, or it is being undone.
    int can_resume;
} nebis_abandoned;

/// `call` is a new attempt of the request, as from `nebis_begin`, and you must free it. Before that, do one of these:
///
/// - Run your handler with it, and call `nebis_finish`.
/// - Call `nebis_begin_undo`, run the steps that undo the request, and finish it with NEBIS_REJECTED.
/// - Nothing, to be asked again later.
///
/// It runs on threads of Nebis, and may block. It must not close the engine. `abandoned` is valid until it returns.
typedef void (*nebis_abandoned_callback)(void* context, const nebis_abandoned* abandoned, nebis_call* call);

/// From now on, the operation's requests are stored, and `callback` is asked about the unfinished ones. It needs
/// steps. It is not called after `nebis_close` has returned.
nebis_status nebis_on_abandoned(nebis_operation* operation, nebis_abandoned_callback callback, void* context);
/// While `paused` is not zero, requests are still stored, but the callback is not asked. Use it while
/// your application starts, because each unanswered question delays the next one.
nebis_status nebis_pause_abandoned(nebis_operation* operation, int paused);
/// Lets steps start, and the request end, without a replay of its finished steps. Once such a step has started, the
/// request never resumes.
nebis_status nebis_begin_undo(nebis_call* call);

// ---- your own transaction
//
// "mode=atomic":           begin, your work, prepare, run the statement, commit, end_transaction
// with "claim=inside":     begin, claim, your work, prepare, run the statement, commit, end_transaction
// "own-transaction=true":  begin, join_transaction, your work, prepare, commit, end_transaction
// "steps=...":             begin, your work and its steps, prepare, run the statement, commit, end_transaction
//
// After a failure at any point, roll back and call `nebis_end_transaction`.
//
// A request with steps keeps "mode=execute". Its steps write the record on the engine's connections, so the transaction
// must not lock it before the statement, and must be able to update it afterwards: not on SQLite, and on PostgreSQL
// only at READ COMMITTED.

typedef enum nebis_parameter_type {
    NEBIS_NULL = 0,
    NEBIS_INTEGER = 1,
    NEBIS_TEXT = 2,
    NEBIS_BYTES = 3
} nebis_parameter_type;

typedef struct nebis_parameter {
    nebis_parameter_type type;
    int64_t integer;
    nebis_bytes bytes;
} nebis_parameter;

/// A write of the record, with one `?` for each parameter. If it changes no row, another attempt owns the record.
typedef struct nebis_statement {
    nebis_bytes text;
    const nebis_parameter* parameters;
    size_t parameter_count;
    int timeout_seconds;  ///< if not 0, cancel the statement after this time, because it may wait for a lock
} nebis_statement;

/// How a statement of `nebis_claim` ended.
typedef struct nebis_claim_result {
    size_t size;
    int64_t changed_rows;
    int64_t generated_id;  ///< MariaDB: mysql_insert_id(), if the AUTO_INCREMENT column is `id`; otherwise 0
    const char* sqlstate;  ///< null unless it failed; "HYT00" for a timeout in the client
    int vendor_code;
    int can_restart;  ///< nonzero: you can roll this transaction back and claim in a new one
} nebis_claim_result;

typedef enum nebis_ending {
    NEBIS_COMMITTED = 0,
    NEBIS_ROLLED_BACK = 1,
    NEBIS_NO_ROW_CHANGED = 2,  ///< rolled back because the statement changed no row
    NEBIS_UNDECIDED = 3        ///< it may have committed, or may still commit
} nebis_ending;

/// Names the MySQL, MariaDB or PostgreSQL database and user of a data source; a null name means the default one. The
/// text is empty for other stores. It has no password, and serves only for comparing with `nebis_url_location`.
nebis_status nebis_store_location(nebis_engine* engine, const char* data_source, char** location);
/// The same for your own connection's URL, which may be a JDBC URL. `database` and `user` override it unless they are
/// null. If both texts are equal and not empty, your transactions can write the record, as "mode=atomic" requires.
nebis_status nebis_url_location(const char* url, const char* database, const char* user, char** location);

/// Stores the id of the global transaction in the record. Call it before the first branch starts.
nebis_status nebis_join_transaction(nebis_call* call, nebis_bytes transaction_id);
/// Claims the key in your open transaction. Call it with a null `result`; while it returns a statement, run that and
/// pass the result. Then run your handler if `nebis_get_answer` returns null. It may wait for a concurrent duplicate.
/// After NEBIS_ROLL_BACK, roll back. With `can_restart` the call may have no answer yet; then start again with a null
/// `result`, as you may after any rollback before `nebis_prepare`. Without "claim=inside" there is no statement.
nebis_status nebis_claim(nebis_call* call, const nebis_claim_result* result, const nebis_statement** statement);
/// For a transaction that has claimed the key and must commit although the request may run again. Run `*statement`
/// unless it is null, commit, and report NEBIS_ROLLED_BACK.
nebis_status nebis_release_claim(nebis_call* call, const nebis_statement** statement);
/// Takes the result, which must be NEBIS_DONE, before the commit. NEBIS_OK means that you may commit. In `atomic` mode,
/// first run `*statement` in your transaction; it is null if there is no record, and valid until the call is freed.
/// With NEBIS_HTTP_RULES, a status that is not final returns NEBIS_ROLL_BACK.
/// A request with steps also gets that if they do not let it end, and the answer then says why. No step starts after
/// this function, which may block.
nebis_status nebis_prepare(nebis_call* call, const nebis_result* result, const nebis_statement** statement);
/// For "mode=atomic" with "claim=before", if this call's effects will commit without the record, for example in another
/// database. Call it before they commit, and end the call with `nebis_finish`. As in `execute` mode, a crash then
/// leaves the outcome unknown. If it fails, roll back and call `nebis_end_transaction`. It blocks.
nebis_status nebis_leave_transaction(nebis_call* call);
/// Reports how the transaction ended, and ends the call. `failure` is the reason for a rollback, or null.
/// NEBIS_UNKNOWN holds the key. With "own-transaction=true", that needs NEBIS_ROLLED_BACK and no `nebis_prepare`.
///
/// With steps, a request that has not committed stays unfinished if a step may have had an effect, unless a refusal or
/// an undo ends it. If your handler has returned a value after its rollback, pass that as `failure`.
nebis_status nebis_end_transaction(nebis_call* call, nebis_ending ending, const nebis_result* failure);
/// For a request with steps whose handler runs again after a rollback. Its finished steps are then replayed, as in a
/// retry. If this fails, end the call.
nebis_status nebis_repeat_transaction(nebis_call* call);
/// For a repeat inside a global transaction, which cannot wait for the decision. If this request's record has a
/// prepared result, `*call` is an ended call that replays it; otherwise null. Use it only if `*transaction_id`, which
/// lives as long as the call, names the repeat's own transaction. It blocks.
nebis_status nebis_replay_prepared(nebis_operation* operation, const nebis_request* request, nebis_call** call,
                                   nebis_bytes* transaction_id);

/// With NEBIS_MARKS_WRITES, a call in `execute` mode promises that no effect becomes durable without a mark on its
/// record. If it dies without one, a retry runs. The flag does nothing with "on-unknown=retry", or on a store other
/// than PostgreSQL, MySQL, TiDB and H2. This function commits the mark. If it fails, do not write. It blocks.
nebis_status nebis_mark_write(nebis_call* call);
/// Gives the mark as a statement for your own transaction on the records' database. Run it just before the commit, and
/// roll back unless it changes one row. `*statement` is null if the call needs no mark. The dialect is "mariadb",
/// "mysql", "tidb", "postgres" or "h2".
nebis_status nebis_mark_statement(nebis_call* call, const char* sql_dialect, const nebis_statement** statement);
/// The same for the transaction that completes the request. If the call dies after that commit, retries get the problem
/// "done-not-stored". A further write needs the ordinary mark again.
nebis_status nebis_completion_statement(nebis_call* call, const char* sql_dialect, const nebis_statement** statement);

typedef enum nebis_mark { NEBIS_NO_MARK = 0, NEBIS_WRITE_MARK = 1, NEBIS_COMPLETION_MARK = 2 } nebis_mark;

/// For a COMMIT whose outcome is unknown: waits until the transaction that ran one of those statements has ended, and
/// gives the record's mark. If this fails and you finish with NEBIS_UNKNOWN, the mark decides for a retry, as after a
/// crash. It blocks.
nebis_status nebis_read_mark(nebis_call* call, nebis_mark* mark);

/// With "own-transaction=true", recovery needs to know how transactions ended. Loop on one thread: take a transaction
/// id (or NEBIS_TIMEOUT), find out, and reply within 5 seconds. Without a reply, the record stays UNKNOWN.
nebis_status nebis_next_question(nebis_engine* engine, int64_t timeout_millis, char** transaction_id);
/// `ending` is NEBIS_COMMITTED, NEBIS_ROLLED_BACK, or NEBIS_UNDECIDED if you are not certain.
nebis_status nebis_reply(nebis_engine* engine, const char* transaction_id, nebis_ending ending);
/// Takes the id of a transaction whose record is stored as SUCCESS, or returns NEBIS_TIMEOUT at once. Recovery no
/// longer needs your evidence of that commit. Only the latest 16,384 ids wait.
nebis_status nebis_next_recorded(nebis_engine* engine, char** transaction_id);

// NOLINTEND(modernize-*)

#ifdef __cplusplus
}
#endif

#endif
