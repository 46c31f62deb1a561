// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/messaging_settings.hpp"  // IWYU pragma: export

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Idempotent message consumers. `Processor` decides what to do with a message, and needs no broker. `Consumer` is the
/// loop around it that the adapters for Kafka, RabbitMQ and RocketMQ return. See docs/messages.md.
namespace nebis::messaging {

/// The headers that a parked message gets.
inline constexpr std::string_view reason_header = "nebis-reason";
inline constexpr std::string_view detail_header = "nebis-detail";
inline constexpr std::string_view operation_header = "nebis-operation";
inline constexpr std::string_view position_header = "nebis-position";
inline constexpr std::string_view group_header = "nebis-group";
inline constexpr std::string_view record_header = "nebis-record";
inline constexpr std::string_view parked_id_header = "nebis-parked-id";
inline constexpr std::string_view parked_at_header = "nebis-parked-at";

/// Where `Message::id` comes from.
enum class IdKind : std::uint8_t {
    own,         ///< the broker's usual field
    convention,  ///< a producer's convention; a key rule sees it only if it finds no key without it
    position,    ///< the message's place in the broker; the same
};

/// The place of a message in a log that can be rewound.
struct LogOffset {
    std::string partition = {};  ///< such as "orders/3"
    std::int64_t offset = 0;
    std::int64_t timestamp = 0;  ///< milliseconds since the Unix epoch, or 0
    bool in_order = false;       ///< one consumer at a time reads the partition, in order
};

/// A message of any broker. The request hash covers `body`, its media type, `address` and the message's type.
struct Message {
    /// The producer's id of the message. It is the key, unless there is an `Idempotency-Key` header or a key rule.
    std::string id = {};
    std::string body = {};
    std::vector<Header> headers = {};
    std::string content_type = {};  ///< if it is empty or generic, JSON and XML are recognised by their first character
    /// The broker's own fields, such as "topic" or "routing-key". A key expression reads them, and `id`, from
    /// `#parameters`.
    std::vector<Header> parameters = {};
    std::string position = {};  ///< where the message was read, for people; never part of the key
    /// Messages with the same value other than 0 are handled in order, as those of one partition must be.
    std::uint64_t order_group = 0;
    /// Why the adapter could not decode the body. Such a message is parked, and its handler never runs.
    std::string unreadable = {};
    /// Where the producer sent it, such as the exchange and the routing key. It must be the same in every delivery.
    std::vector<std::string> address = {};
    /// The headers whose value is not text, as JSON: AMQP's tables, arrays and fractions, and Kafka's null.
    std::vector<Header> json_headers = {};
    bool redelivered = false;  ///< a consumer may have received it before
    IdKind id_kind = IdKind::own;
    std::optional<LogOffset> log_offset = {};

    /// If `id` is empty, sets it by the producers' conventions, or else to `place`, which may be empty.
    void find_id(std::string_view place = {});

    /// Returns the last header of that name in any letter case; empty if there is none.
    std::string_view header(std::string_view name) const noexcept;
    std::string_view parameter(std::string_view name) const noexcept;
    /// Returns the scalar at a JSON pointer of the body. **Errors**: as `Request::text`.
    Result<std::string> text(std::string_view json_pointer) const;
};

/// The code that runs once for each message: `void(const Message&)`, or `atomic(db, body)` with a body
/// `void(const Message&, Tx)`. Both may take `Execution&` as a last argument. Exceptions mean what error.hpp says.
class MessageHandler {
public:
    template <class Fn>
    requires std::invocable<Fn&, const Message&> || std::invocable<Fn&, const Message&, Execution&> MessageHandler(
        Fn fn) {  // NOLINT: implicit on purpose
        run_ = [body = std::make_shared<Fn>(std::move(fn))](const Message& message, void*, Execution& execution) {
            call(*body, execution, message);
        };
    }
    template <class Tx, class Body>
    MessageHandler(Atomic<Tx, Body> atomic) : runner_(std::move(atomic.runner)) {  // NOLINT: implicit on purpose
        run_ = [body = std::make_shared<Body>(std::move(atomic.body))](const Message& message, void* transaction,
                                                                       Execution& execution) {
            call(*body, execution, message, transaction_cast<Tx>(transaction));
        };
    }

    void operator()(const Message& message, void* transaction, Execution& execution) const {
        run_(message, transaction, execution);
    }
    const std::shared_ptr<TransactionRunner>& runner() const noexcept { return runner_; }  ///< null unless atomic

private:
    template <class Fn, class... Args>
    static void call(Fn& fn, Execution& execution, Args&&... args) {
        // A returned `false` or error would be ignored, and the message acknowledged.
        constexpr bool takes_execution = std::invocable<Fn&, Args&..., Execution&>;
        using Returned = typename std::conditional_t<takes_execution, std::invoke_result<Fn&, Args&..., Execution&>,
                                                     std::invoke_result<Fn&, Args&...>>::type;
        static_assert(std::is_void_v<Returned>,
                      "nebis: a message handler returns void, and throws to report a failure");
        if constexpr (takes_execution)
            fn(args..., execution);
        else
            fn(args...);
    }

    std::shared_ptr<TransactionRunner> runner_;
    std::function<void(const Message&, void* transaction, Execution&)> run_;
};

enum class Action : std::uint8_t {
    acknowledge,  ///< the outcome is durable
    retry_later,  ///< process the message again after `delay`; do not acknowledge it
    dead_letter,  ///< store `parked_headers` and the message for an operator, and then acknowledge it
};

/// How the handler ended in one try. `none` also stands for a refusal.
enum class HandlerResult : std::uint8_t { none, succeeded, failed };

/// What to do with a message.
struct Decision {
    Action action = Action::retry_later;
    /// Empty for `acknowledge`. For `retry_later`: "in-progress", "unavailable", "failed", "outcome-unknown" or
    /// "order". For `dead_letter`: "key-missing", "invalid", "mismatch", "rejected", "outcome-unknown", "stopped",
    /// "poison", "delivery-limit", "expired" or "damaged".
    std::string_view reason = {};
    std::string detail = {};  ///< valid UTF-8 of at most 1,000 bytes; may hold the text of the handler's exception
    std::chrono::milliseconds delay{0};
    bool failure = false;  ///< this try counts towards `max-attempts`
    HandlerResult handler = HandlerResult::none;
    std::string trace_id = {};  ///< of a dead letter's record; it may contain the key, so never log it
};

/// A message with the counts that a consumer loop keeps for it. A loop that keeps none leaves them 0: the delay then
/// grows, and a failing message is parked, by the attempt number of the record.
struct Try {
    const Message* message = nullptr;
    std::uint32_t delays = 0;            ///< earlier decisions `retry_later`
    std::uint32_t failures = 0;          ///< those of them that had `failure` set
    std::uint32_t excused_failures = 0;  ///< earlier failures of the handler that did not count
    bool excused = false;  ///< a failure of this try does not count, because no other message succeeds either
    bool forced = false;   ///< run it even if it may have run before and its record is gone
};

struct BatchOptions {
    /// Claim all messages before the first handler starts, even if it is not atomic. A crash leaves them all unknown.
    bool claim_together = false;
    /// The loop sets `Try::excused`, so a record's attempts do not count as failures.
    bool detects_outages = false;
    /// Asked before each handler. If it returns true, the handler does not start, and the reason is "order".
    std::function<bool()> stopping = {};
    /// For a handler that is not atomic: claim each message in the commit that finishes the one before it. The messages
    /// after a failure, or after a fifth of a second, are not claimed, and their reason is "order".
    bool claim_in_sequence = false;
};

/// Runs messages through the engine, and turns its answers into decisions. **Threads**: safe if the handler is.
class Processor {
public:
    /// Registers the operation. `group` names the consumer group or queue; each group has its own keys.
    /// **Errors**: those of `Engine::operation`, and `misconfigured` for an empty group or `mode: mark`.
    static Result<Processor> make(const Engine& engine, std::string group, Policy policy, MessageHandler handler,
                                  RetryRules retry = {});
    /// For a broker with virtual hosts or namespaces. With `scope: caller`, each `origin` has its own keys.
    static Result<Processor> make(const Engine& engine, std::string group, Policy policy, MessageHandler handler,
                                  RetryRules retry, std::string origin);

    /// Runs the handlers in order on this thread. Each message is claimed just before its handler starts; those of an
    /// atomic handler are claimed together. If a message is not finished, the later ones of its `order_group` do not
    /// run and get the reason "order".
    std::vector<Decision> process(std::span<const Try> batch, const BatchOptions& options) const;
    std::vector<Decision> process(std::span<const Try> batch) const;
    std::vector<Decision> process(std::span<const Message> batch) const;
    Decision process(const Message& message) const;

    /// Returns the request that stands for a message, for `Engine::inspect`, `settle` and `purge`.
    /// It reads the store if the key has white space at either end.
    Request request(const Message& message) const;
    /// Returns the headers to add to a dead letter.
    std::vector<Header> parked_headers(const Message& message, const Decision& decision) const;

    /// Stores which `Message::log_offset`s are finished, so that a rewind is recognised after their records have
    /// expired. A loop calls it every few seconds, and when it stops. **Errors**: the store's.
    Result<void> save_offsets() const;

    const std::string& group() const noexcept;
    const Engine& engine() const noexcept;
    const Operation& operation() const noexcept;

    struct State;

private:
    friend struct BindingProcessor;
    explicit Processor(std::shared_ptr<const State> state) : state_(std::move(state)) {}

    std::shared_ptr<const State> state_;
};

class Source;

/// What `Consumer::resend_parked` did.
struct ResendReport {
    std::size_t finished = 0;  ///< handled, or found to be done, and removed
    std::size_t kept = 0;      ///< still parked
};

/// Consumes one topic or queue. A cheap, copyable handle. **Threads**: safe.
class Consumer {
public:
    using MakeSource = std::function<std::unique_ptr<Source>()>;
    using Filter = std::function<bool(const Message&)>;

    /// For adapters; see messaging_source.hpp. It connects only when it is used.
    Consumer(Processor processor, Settings settings, MakeSource make_source);
    /// With the name of its dead-letter queue, the consumer also serves `nebis parked` and takes up settled messages.
    Consumer(Processor processor, Settings settings, std::string dead_letter, MakeSource make_source);

    /// Consumes until `stop`, SIGTERM or SIGINT. Then it finishes the running handlers and gives the other messages
    /// back to the broker. A second signal ends the process. Several consumers may run at once, each on its own thread.
    /// **Errors**: `misconfigured` if the first connection is refused for a reason that an operator must fix, such as a
    /// wrong password. After any other failure it reconnects.
    Result<void> run() const;
    /// The same, for a program that handles signals itself.
    Result<void> run_until_stopped() const;
    /// Makes `run` return, also one that is called later. Does not wait.
    void stop() const;
    bool connected() const noexcept;
    /// True while the handler keeps failing, so that the consumer tries only single messages. For health checks.
    bool paused() const noexcept;

    // These work on the messages that are parked when they start. They use their own connection, and do not need `run`.
    // **Errors**: those of the broker.

    /// Shows each parked message to `visit`. The headers `nebis-reason` and `nebis-detail` say why it is parked.
    Result<void> list_parked(const std::function<void(const Message&)>& visit) const;
    /// Sends parked messages to this consumer's handler again, through the engine, and removes those that finish. A
    /// message that may have run does not run while its record is UNKNOWN or gone. No other consumer group sees them.
    /// Without a filter it leaves out those parked as "mismatch" or "rejected".
    Result<ResendReport> resend_parked(const Filter& chosen = {}) const;
    /// Deletes the chosen parked messages, and returns their number.
    Result<std::size_t> discard_parked(const Filter& chosen) const;
    /// Sets the outcome of a message whose record is UNKNOWN. Returns false if it is not. See `Engine::settle`.
    Result<bool> settle(const Message& message, Resolution::Kind outcome, std::string_view reason) const;

    const Processor& processor() const noexcept;

    struct State;

private:
    std::shared_ptr<State> state_;
};

}  // namespace nebis::messaging
