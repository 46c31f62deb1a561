// SPDX-License-Identifier: Apache-2.0
#include "binding_processor.hpp"
#include "consumer_loop.hpp"
#include "nebis/messaging_source.hpp"
#include "parked/review.hpp"
#include "signals.hpp"

namespace nebis::messaging {
namespace {

/// The others were refused because of a record, and would run if that has expired since.
bool may_run_again(const Message& message) {
    const std::string_view reason = message.header(reason_header);
    return reason != "mismatch" && reason != "rejected";
}

/// If the store is unavailable, the entries of removed messages stay until a running consumer's review.
Result<void> remove_parked(Consumer::State& consumer, const std::function<bool(const Message&)>& remove) {
    const admin::ParkedIndex index = index_of(consumer);
    admin::ParkedIndex::Changes changes;
    auto reviewed = review_at_broker(consumer, [&](const Message& message) {
        if (!remove(message)) return false;
        if (changes.entries.size() < max_listed_parked)
            changes.entries.emplace(admin::parked_name(entry_of(index, message).message), std::nullopt);
        return true;
    });
    if (reviewed) std::ignore = index.write(changes);
    return reviewed;
}

}  // namespace

Consumer::Consumer(Processor processor, Settings settings, MakeSource make_source)
    : state_(new State{std::move(processor), std::move(settings), std::move(make_source)}) {}

Consumer::Consumer(Processor processor, Settings settings, std::string dead_letter, MakeSource make_source)
    : state_(new State{std::move(processor), std::move(settings), std::move(make_source), std::move(dead_letter)}) {
    state_->origin = BindingProcessor::origin(state_->processor);
}

Result<void> Consumer::run() const {
    const SignalWatch watch;
    return consume(*state_, [this] { return state_->stopped || SignalWatch::signalled(); });
}

Result<void> Consumer::run_until_stopped() const {
    return consume(*state_, [this] { return state_->stopped.load(); });
}

void Consumer::stop() const { state_->stopped = true; }
bool Consumer::connected() const noexcept { return state_->connections > 0; }
bool Consumer::paused() const noexcept { return state_->paused_loops > 0; }
const Processor& Consumer::processor() const noexcept { return state_->processor; }

Result<void> Consumer::list_parked(const std::function<void(const Message&)>& visit) const {
    return review_at_broker(*state_, [&](const Message& message) {
        visit(message);
        return false;
    });
}

Result<ResendReport> Consumer::resend_parked(const Filter& chosen) const {
    ResendReport report;
    auto reviewed = remove_parked(*state_, [&](const Message& message) {
        const bool finished = (chosen ? chosen(message) : may_run_again(message)) &&
                              processor().process(message).action == Action::acknowledge;
        ++(finished ? report.finished : report.kept);
        return finished;
    });
    if (!reviewed) return std::move(reviewed).error();
    return report;
}

Result<std::size_t> Consumer::discard_parked(const Filter& chosen) const {
    std::size_t discarded = 0;
    auto reviewed = remove_parked(*state_, [&](const Message& message) {
        const bool discard = chosen && chosen(message);
        discarded += discard ? 1 : 0;
        return discard;
    });
    if (!reviewed) return std::move(reviewed).error();
    return discarded;
}

Result<bool> Consumer::settle(const Message& message, Resolution::Kind outcome, std::string_view reason) const {
    const bool refused = outcome == Resolution::Kind::refused;
    const Response response{refused ? 422 : 200, {}, refused ? std::string(reason) : std::string(), false};
    return processor().engine().settle(processor().operation(), processor().request(message), {outcome, response},
                                       reason);
}

}  // namespace nebis::messaging
