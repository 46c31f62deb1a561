// SPDX-License-Identifier: Apache-2.0
#include "net/loop.hpp"

#include <event2/event.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

namespace nebis::gateway {
namespace {

thread_local const Inbox* running_inbox = nullptr;

short flags_of(Event::Kind kind) {
    return kind == Event::Kind::readable ? EV_READ | EV_PERSIST : kind == Event::Kind::writable ? EV_WRITE : 0;
}

event_base* new_event_base() {
    event_base* base = event_base_new();
    if (!base) throw std::system_error(errno, std::generic_category(), "cannot create an event loop");
    return base;
}

}  // namespace

Event::Event(Loop& loop, Kind kind, int descriptor, Callback callback, void* context)
    : event_(event_new(loop.base_.get(), descriptor, flags_of(kind), callback, context)) {
    if (!event_) throw std::bad_alloc();
}

Event::~Event() { event_free(event_); }

void Event::enable() noexcept { event_add(event_, nullptr); }
void Event::disable() noexcept { event_del(event_); }
void Event::trigger() noexcept { event_active(event_, EV_TIMEOUT, 0); }

void Event::enable_after(Clock::duration delay) noexcept {
    const auto micros = std::max<long>(std::chrono::ceil<std::chrono::microseconds>(delay).count(), 1000);
    const timeval time{micros / 1'000'000, micros % 1'000'000};
    event_add(event_, &time);
}

Inbox::Inbox() : descriptor_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "cannot create an eventfd");
}

Inbox::~Inbox() { ::close(descriptor_); }

void Inbox::post(std::function<void()> task) {
    {
        const std::lock_guard lock(mutex_);
        if (closed_) return;
        tasks_.push_back(std::move(task));
        if (tasks_.size() > 1) return;
    }
    ::eventfd_write(descriptor_, 1);
}

bool Inbox::on_loop_thread() const noexcept { return running_inbox == this; }

Loop::Loop()
    : base_(new_event_base(), event_base_free),
      inbox_event_(
          *this, Event::Kind::readable, inbox_->descriptor_,
          [](int, short, void* self) { static_cast<Loop*>(self)->run_tasks(); }, this),
      scratch_(max_window) {
    inbox_event_.enable();
}

Loop::~Loop() {
    std::vector<std::function<void()>> dropped;  // destroyed after the unlock, because that may post again
    const std::lock_guard lock(inbox_->mutex_);
    inbox_->closed_ = true;
    dropped.swap(inbox_->tasks_);
}

void Loop::run() {
    running_inbox = inbox_.get();
    event_base_dispatch(base_.get());
    running_inbox = nullptr;
}

void Loop::stop() noexcept { event_base_loopbreak(base_.get()); }

void Loop::run_tasks() noexcept {
    eventfd_t ignored = 0;
    ::eventfd_read(inbox_->descriptor_, &ignored);
    std::vector<std::function<void()>> tasks;
    {
        const std::lock_guard lock(inbox_->mutex_);
        tasks.swap(inbox_->tasks_);
    }
    for (const auto& task : tasks) task();
}

Waiter::Waiter(Loop& loop)
    : timer_(
          loop, Event::Kind::timer, -1, [](int, short, void* self) { static_cast<Waiter*>(self)->fired(); }, this) {}

void Waiter::suspend(std::coroutine_handle<> coroutine, Time deadline) noexcept {
    coroutine_ = coroutine;
    deadline_ = deadline;
    if (deadline >= timer_due_ || triggered_) return;
    timer_due_ = deadline;
    timer_.enable_after(deadline - Clock::now());
}

void Waiter::fired() noexcept {
    timer_due_ = Time::max();
    if (std::exchange(triggered_, false) || Clock::now() >= deadline_) return wake();
    if (coroutine_) suspend(coroutine_, deadline_);
}

void Waiter::wake() noexcept {
    if (coroutine_) std::exchange(coroutine_, {}).resume();
}

void Waiter::wake_later() noexcept {
    if (coroutine_ && !std::exchange(triggered_, true)) timer_.trigger();
}

}  // namespace nebis::gateway
