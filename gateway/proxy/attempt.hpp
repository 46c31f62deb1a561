// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "proxy/relay.hpp"

#include <optional>

namespace nebis::gateway {

/// One call of the engine for a client's request. If the engine grants the key, the request goes to the service and the
/// result is recorded. A client that leaves ends only the wait of a duplicate.
class EngineCall {
public:
    EngineCall(Client& client, const Identity& identity);

    /// Returns nothing if the gateway stops first, or if the request has been refused for lack of capacity. `copy`
    /// makes the same request again.
    Task<std::optional<Answer>> run(Request request, const std::function<Request()>& copy);
    /// Sends the answer, or the rest of a response that is being streamed.
    void respond(Answer answer);
    bool was_granted() const noexcept { return relay_.has_value(); }

private:
    struct Grant;
    /// Counts a large replay from the moment when the engine gives it.
    struct Replay {
        explicit Replay(std::shared_ptr<Memory> of) : memory(std::move(of)), hold(memory->used) {}

        std::shared_ptr<Memory> memory;
        Hold hold;
        std::size_t needed_bytes = 0;
        bool was_discarded = false;  ///< it did not fit
    };
    struct Events {
        std::shared_ptr<Grant> grant;
        std::optional<Answer> answer;
        std::shared_ptr<Replay> replay;
    };

    Task<std::optional<Answer>> call_once(Request request);
    void start(Request request, const Mailbox<Events>& events, std::stop_token caller_gone);
    void prepare_relay(const Execution& execution);
    void complete(const Completion& completion);
    /// Records a response by the route's status rules.
    void record(const Completion& completion, Response response);
    void present(Answer answer);

    // These are in admission.cpp, with `run`.
    Task<std::optional<Fault>> take_slot(const std::function<Request()>& copy, bool may_be_repeat);
    Task<bool> is_repeat(Request request);
    /// Returns null for a small replay and for any other answer. `room` is what the request has taken for it already.
    static std::shared_ptr<Replay> count_replay(Answer& answer, const std::shared_ptr<Memory>& memory,
                                                std::size_t room);

    // These are in receipt_attempt.cpp.
    Task<bool> name_receipt(Request& request);
    Task<bool> run_with_receipt(const Completion& completion);
    Task<bool> close_attempt(const Completion& completion, std::optional<Response> response);

    Client& client_;
    const Route& route_;
    const Identity& identity_;
    http::Exchange exchange_;
    std::optional<Relay::Recording> recording_;
    std::optional<Relay> relay_;
    Balancer::Slot slot_;
    std::optional<Patience> patience_;  ///< for a slot
    std::shared_ptr<Replay> replay_;
    Relay::End end_ = Relay::End::not_sent;
    std::optional<Response> unrecorded_;  ///< what the client gets from an attempt that stores no response
    std::string receipt_id_;
    bool lost_body_ = false;  ///< the attempt has committed, and its receipt has only the status
};

}  // namespace nebis::gateway
