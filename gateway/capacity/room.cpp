// SPDX-License-Identifier: Apache-2.0
#include "capacity/room.hpp"

#include "capacity/patience.hpp"
#include "proxy/client.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

namespace nebis::gateway {
namespace {

constexpr std::chrono::milliseconds room_sweep_interval(20);
/// A result of this size is part of `Room::request_bytes`.
constexpr std::size_t included_result_bytes = 2 * 1024;
/// A result of this size may use the share of small requests.
constexpr std::size_t max_small_result_bytes = 16 * 1024;

/// A client that takes longer for one window has as good as stopped.
constexpr std::chrono::milliseconds stalled_lag(2000);

/// How long a client may take for one window before it is dropped for this use.
std::optional<Clock::duration> max_lag(const Client& client, Use use) noexcept {
    using namespace std::chrono_literals;
    const bool is_urgent = use != Use::large;
    // Its record keeps the status, but the body is lost. The alternative is to lose the results that wait behind it.
    if (client.has_only_copy) return use == Use::result ? std::optional<Clock::duration>(10s) : std::nullopt;
    if (!is_urgent && client.room.total() <= Memory::max_small_bytes) return std::nullopt;
    return is_urgent && client.socket.is_blocked() ? 200ms : stalled_lag;
}

/// The reserve takes one result of any size.
bool take_from_reserve(Client& client, std::size_t bytes) noexcept {
    const std::size_t reserve = client.worker.shared.memory->reserve_bytes();
    if (!client.room.of_reserve.try_grow(bytes, std::max(reserve, bytes))) return false;
    client.room.response.set(bytes);
    return true;
}

}  // namespace

bool take_room(Client& client, Hold& hold, Use use, std::size_t bytes) noexcept {
    return bytes <= hold.bytes() || hold.try_grow(bytes, client.worker.shared.memory->ceiling(use));
}

Task<std::optional<Fault>> wait_for_room(Client& client, Hold& hold, Use use, std::size_t bytes) {
    if (take_room(client, hold, use, bytes)) co_return std::nullopt;
    const Patience patience(client, Limit::memory, client.setup->client_timeout);
    RoomQueue::Ticket ticket(client, hold, use, bytes);
    for (;;) {
        if (auto refusal = patience.refusal()) co_return refusal;
        if (ticket.is_served()) co_return std::nullopt;
        const auto wait = client.wait(patience.due());
        if (!ticket.try_count()) co_return overloaded(client, Limit::memory);
        co_await wait;
    }
}

bool take_room_for_result(Client& client, std::size_t content_bytes) noexcept {
    const std::size_t bytes = Memory::copies * content_bytes;
    if (content_bytes <= included_result_bytes || bytes <= client.room.response.bytes()) return true;
    if (content_bytes <= max_small_result_bytes && take_room(client, client.room.response, Use::small, bytes))
        return true;
    // Otherwise many responses would each get a piece, and none could end.
    if (client.worker.shared.memory->waiting(Use::result).requests > 0) return false;
    return take_room(client, client.room.response, Use::result, bytes);
}

Task<bool> wait_for_room_for_result(Client& client, std::size_t max_content_bytes) {
    RoomQueue::Ticket ticket(client, client.room.response, Use::result, Memory::copies * max_content_bytes);
    while (!ticket.is_served() && !client.worker.aborting) {
        const auto wait = client.wait(Time::max());
        ticket.try_count();
        co_await wait;
    }
    co_return true;
}

RoomQueue::Ticket::Ticket(Client& client, Hold& hold, Use use, std::size_t bytes)
    : client_(client),
      hold_(hold),
      use_(use),
      bytes_(bytes),
      request_(client.worker.shared.memory->waiting(use).requests),
      wanted_(client.worker.shared.memory->waiting(use).wanted),
      held_(client.worker.shared.memory->waiting(use).held) {
    RoomQueue& queue = client.worker.room_queue;
    auto& tickets = queue.tickets_[std::to_underlying(use)];
    place_ = tickets.insert(tickets.end(), this);
    request_.set(1);
    wanted_.set(bytes - std::min(bytes, hold.bytes()));
    queue.schedule();
}

RoomQueue::Ticket::~Ticket() { client_.worker.room_queue.tickets_[std::to_underlying(use_)].erase(place_); }

/// Any number of results may wait, so what they have taken for bodies must still count against the others.
bool RoomQueue::Ticket::try_count() noexcept {
    const Room& room = client_.room;
    const std::size_t bytes = use_ == Use::result ? room.buffers.bytes() + room.request.bytes() : room.total();
    return held_.try_grow(bytes, client_.worker.shared.memory->max_held_waiting(use_, bytes));
}

void RoomQueue::Ticket::try_serve() noexcept {
    if (is_served()) return;
    if (!take_room(client_, hold_, use_, bytes_) && !(use_ == Use::result && take_from_reserve(client_, bytes_)))
        return;
    wanted_.set(0);
    client_.waiter.wake_later();
}

RoomQueue::RoomQueue(Worker& worker)
    : worker_(worker),
      timer_(
          worker.loop, Event::Kind::timer, -1, [](int, short, void* self) { static_cast<RoomQueue*>(self)->sweep(); },
          this) {}

void RoomQueue::keep_counting(Room& room, std::weak_ptr<const void> owner) {
    Unrecorded& result = unrecorded_.emplace_back(*worker_.shared.memory, std::move(owner));
    result.hold.set(room.request.bytes() + room.response.bytes());
    result.of_reserve.set(room.of_reserve.bytes());
    room.response.set(0);
    schedule();
}

void RoomQueue::add_lagging() noexcept {
    ++lagging_;
    schedule();
}

void RoomQueue::schedule() noexcept {
    if (!std::exchange(is_scheduled_, true)) timer_.enable_after(room_sweep_interval);
}

/// Memory is freed on every thread and by every request, so looking from time to time costs less than being told.
void RoomQueue::sweep() noexcept {
    is_scheduled_ = false;
    unrecorded_.remove_if([](const Unrecorded& one) { return one.owner.expired(); });
    for (const auto& tickets : tickets_)
        for (Ticket* ticket : tickets) ticket->try_serve();
    try {
        for (const Use use : all_uses)
            if (const std::size_t bytes = worker_.shared.memory->shortage(use); bytes > 0 && lagging_ > 0)
                drop_slow_clients(use, bytes);
    } catch (const std::bad_alloc&) {  // the next sweep tries again
    }
    const bool has_tickets = !std::ranges::all_of(tickets_, [](const auto& tickets) { return tickets.empty(); });
    if (has_tickets || lagging_ > 0 || !unrecorded_.empty()) schedule();
}

/// Drops the stalled first, and last those whose response cannot be replayed. Of those that are only slow, it drops the
/// ones that have had least. Otherwise each retry would displace another client, and no download would end.
void RoomQueue::drop_slow_clients(Use use, std::size_t bytes) {
    const Time now = Clock::now();
    std::vector<Client*> slow;
    std::size_t freed = 0;
    for (Client* client : worker_.clients) {
        if (client->is_dropped && !client->has_only_copy) freed += client->room.buffers.bytes();
        if (const auto allowed = max_lag(*client, use); !client->is_dropped && allowed && client->lag(now) >= *allowed)
            slow.push_back(client);
    }
    std::ranges::sort(slow, {}, [now](const Client* one) {
        const auto lag = one->lag(now);
        return std::tuple(one->has_only_copy, lag < stalled_lag ? one->socket.bytes_written() : 0, -lag);
    });
    for (Client* client : slow) {
        if (freed >= bytes) break;
        freed += client->room.total();
        client->drop();
    }
}

}  // namespace nebis::gateway
