// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "protocol/record_rules.hpp"

#include <memory>
#include <optional>

namespace nebis::runtime {

/// An `atomic` attempt whose transaction a host, such as a Java program, begins and ends in steps. No thread waits for
/// it meanwhile. The host hands it back once, with `claim_failed`, `end` or `finish`, which may block.
/// **Threads**: one at a time.
class HostTransaction {
public:
    /// `claim: inside`: the write that claims the key.
    struct Write {
        std::optional<protocol::RowHead> existing;  ///< replace the row only if it is still this; empty: insert
        protocol::RowHead row;
    };

    enum class Retry : std::uint8_t {
        yes,
        without_waiting,  ///< the host's transaction may hold a lock that the other attempt needs
        no,
    };

    virtual ~HostTransaction() = default;
    virtual const AtomicClaim& claim() const noexcept = 0;
    virtual Execution execution() const = 0;

    virtual const Write& next_write() = 0;
    /// That write has changed a row, so the handler runs.
    virtual void claimed() = 0;
    /// Another transaction was in the way. The call is answered, or the runner adopts an attempt again.
    virtual void claim_failed(Retry retry) = 0;

    /// Starts the function of `Handler::atomic_later`. `ended` is called once, with its response or its exception.
    virtual void start_handler(void* transaction,
                               std::function<void(std::optional<Response>, std::exception_ptr)> ended) = 0;
    /// A commit or a rollback follows.
    virtual void handler_ended() noexcept = 0;
    virtual void end(AtomicReport report) = 0;

    // With `claim: before`, for effects that commit without the record:

    /// Marks the record, so that a crash leaves its outcome unknown and the key does not run again. It blocks.
    virtual Result<void> hold() = 0;
    /// The engine stores the response itself, as in `execute` mode.
    virtual void finish(Response response) = 0;
};

/// The runner of such attempts, for non-blocking calls.
class HostRunner : public TransactionRunner {
public:
    /// Called on the call's executor.
    virtual void adopt(std::shared_ptr<HostTransaction> transaction) noexcept = 0;

    AtomicReport run(const AtomicClaim&, Execution&, const Body&, Deadline) final {
        AtomicReport report;
        report.error = Error(ErrorKind::unsupported, "this kind of transaction needs a non-blocking call", {},
                             "use `async` or `awaitable`");
        return report;
    }
};

}  // namespace nebis::runtime
