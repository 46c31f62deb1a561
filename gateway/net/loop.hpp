// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <coroutine>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

struct event;
struct event_base;

/// One thread's event loop, on libevent. Only `Inbox` may be used from other threads.
namespace nebis::gateway {

using Clock = std::chrono::steady_clock;
using Time = Clock::time_point;

class Loop;

/// A libevent event. Its callback may destroy it.
class Event {
public:
    enum class Kind : unsigned char { timer, readable, writable };
    using Callback = void (*)(int descriptor, short what, void* context);

    /// `timer` and `writable` fire once for each `enable`; `readable` fires until it is disabled.
    Event(Loop& loop, Kind kind, int descriptor, Callback callback, void* context);
    ~Event();
    Event(const Event&) = delete;
    Event& operator=(const Event&) = delete;

    void enable() noexcept;
    void enable_after(Clock::duration delay) noexcept;
    void disable() noexcept;
    /// Runs the callback in this turn of the loop, after the current one.
    void trigger() noexcept;

private:
    event* event_;
};

/// Runs tasks from any thread on a loop. It may outlive the loop, and then drops them.
class Inbox {
public:
    Inbox();
    ~Inbox();
    Inbox(const Inbox&) = delete;
    Inbox& operator=(const Inbox&) = delete;

    void post(std::function<void()> task);
    bool on_loop_thread() const noexcept;

private:
    friend class Loop;

    const int descriptor_;
    std::mutex mutex_;
    std::vector<std::function<void()>> tasks_;
    bool closed_ = false;
};

class Loop {
public:
    static constexpr std::size_t min_window = 8 * 1024, max_window = 64 * 1024;

    /// **Errors**: `std::system_error` if no descriptor is left.
    Loop();
    ~Loop();

    /// Returns after `stop`.
    void run();
    void stop() noexcept;

    const std::shared_ptr<Inbox>& inbox() const noexcept { return inbox_; }
    /// Memory for one read. Sockets share it, so that an idle one needs no buffer.
    std::span<char> scratch() noexcept { return scratch_; }
    /// A socket's input stops growing at this size, and writers should pause when its output has reached it.
    std::size_t window() const noexcept { return window_; }
    void narrow_window(bool narrow) noexcept { window_ = narrow ? min_window : max_window; }

private:
    friend class Event;
    void run_tasks() noexcept;

    std::unique_ptr<event_base, void (*)(event_base*)> base_;
    std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
    Event inbox_event_;
    std::vector<char> scratch_;
    std::size_t window_ = max_window;
};

/// Suspends one coroutine until something happens or a deadline passes. The coroutine checks which it was.
class Waiter {
public:
    struct Wait : std::suspend_always {
        void await_suspend(std::coroutine_handle<> coroutine) const noexcept { waiter.suspend(coroutine, deadline); }
        Waiter& waiter;
        Time deadline;
    };

    explicit Waiter(Loop& loop);

    Wait until(Time deadline) noexcept { return {{}, *this, deadline}; }
    /// Resumes the coroutine now, if it is suspended. That may destroy this object.
    void wake() noexcept;
    /// Resumes it after the current callback.
    void wake_later() noexcept;

private:
    void suspend(std::coroutine_handle<> coroutine, Time deadline) noexcept;
    void fired() noexcept;

    Event timer_;
    std::coroutine_handle<> coroutine_;
    Time deadline_;
    Time timer_due_ = Time::max();  ///< moved only to an earlier time, so most waits leave the timer alone
    bool triggered_ = false;
};

}  // namespace nebis::gateway
