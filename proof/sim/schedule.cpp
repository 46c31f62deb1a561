// SPDX-License-Identifier: Apache-2.0
#include "schedule.hpp"

#include "real.hpp"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

namespace nebis::sim {
namespace {

constexpr Nanos first_moment = 100'000 * second;  // machines have been up for a while

void hand_turn_to(Thread* thread) {
    thread->turn.store(1, std::memory_order_release);
    real_syscall(SYS_futex, reinterpret_cast<long>(&thread->turn), FUTEX_WAKE_PRIVATE, 1);
}

void wait_for_turn(Thread* thread) {
    while (thread->turn.exchange(0, std::memory_order_acquire) == 0)
        real_syscall(SYS_futex, reinterpret_cast<long>(&thread->turn), FUTEX_WAIT_PRIVATE, 0);
}

}  // namespace

Schedule& Schedule::the() noexcept {
    static Schedule* const one = new Schedule;  // needed by whatever still runs while the process ends
    return *one;
}

void Schedule::start(std::uint64_t seed, const Manners& manners) {
    // The first call initializes a static variable. A new thread that did so while waiting for its first turn would
    // race with the thread that has the turn.
    real_syscall(SYS_getpid);
    threads_.clear();
    all_.clear();
    events_.clear();
    std::fill(std::begin(halted_), std::end(halted_), false);
    std::fill(std::begin(wall_offsets_), std::end(wall_offsets_), 0);
    next_event_ = never;
    now_ = first_moment;
    dice_ = Dice(seed, "schedule");
    manners_ = manners;
    fingerprint_ = seed;
    switches_ = events_made_ = 0;
    current_ = begin_thread(nullptr, nullptr);
    running_ = started_ = true;
}

void Schedule::stop() {
    running_ = false;
    current_ = nullptr;
}

// ---- threads

Thread* Schedule::begin_thread(void* (*run)(void*), void* argument) {
    auto* const thread = new Thread;  // never deleted: its real thread sleeps until the process ends
    thread->number = static_cast<int>(all_.size());
    thread->node = node();
    thread->run = run;
    thread->argument = argument;
    threads_.push_back(thread);
    all_.push_back(thread);
    return thread;
}

void Schedule::first_turn(Thread* thread) { wait_for_turn(thread); }

void Schedule::end_thread(Thread* thread) {
    thread->state = Thread::State::gone;
    std::erase(threads_, thread);
    wake(thread);
    give_turn_away();
    std::abort();  // nobody gives it a turn: leaving for good would disturb the order of things
}

Thread* Schedule::find(std::uint64_t handle) noexcept {
    const auto at = std::find_if(all_.begin(), all_.end(), [&](const Thread* t) { return t->handle == handle; });
    return at == all_.end() ? nullptr : *at;
}

int Schedule::alive(Node node) const noexcept {
    return static_cast<int>(std::count_if(threads_.begin(), threads_.end(), [&](auto* t) { return t->node == node; }));
}

void Schedule::pass(Nanos cost) {
    if (!running_ || in_event_) return;
    now_ += cost;
    if (current_->undisturbed > 0) return;
    if (dice_.in_million(manners_.nap)) {
        const Nanos until = now_ + dice_.between(1, manners_.longest_nap);
        if (napped) napped(node(), until);
        sleep(nullptr, until);
    } else if (now_ >= next_event_ || dice_.in_million(manners_.interrupt)) {
        give_turn_away();
    }
}

void Schedule::yield() {
    if (!running_ || in_event_) return;
    // Who yields in a loop waits for something: the longer, the less often it need look.
    Thread* const me = current_;
    me->yields = now_ - me->yielded < 5 * milli ? std::min(me->yields + 1, 7) : 0;
    sleep(nullptr, now_ + (20 * micro << me->yields));
    me->yielded = now_;
}

bool Schedule::sleep(const void* what, Nanos until) {
    if (!running_ || in_event_) std::abort();  // an event must not wait
    if (what && dice_.in_million(manners_.false_alarm)) until = std::min(until, now_ + dice_.between(0, milli));
    current_->state = Thread::State::asleep;
    current_->woken = false;
    current_->on = what;
    current_->until = until;
    Thread* const me = current_;
    give_turn_away();
    me->on = nullptr;
    return me->woken;
}

void Schedule::wake(const void* what, int how_many) {
    if (!running_) return;
    while (how_many > 0) {
        // Whom the kernel wakes first is its own affair.
        ready_.clear();
        for (Thread* thread : threads_)
            if (thread->state == Thread::State::asleep && thread->on == what) ready_.push_back(thread);
        if (ready_.empty()) return;
        const bool all = how_many >= static_cast<int>(ready_.size());
        if (!all) ready_ = {ready_[dice_.below(ready_.size())]};
        for (Thread* thread : ready_) {
            thread->state = Thread::State::ready;
            thread->woken = true;
        }
        if (all) return;
        --how_many;
    }
}

void Schedule::give_turn_away() {
    Thread* const me = current_;
    Thread* const next = choose();
    if (next == me) return;
    current_ = next;
    if (++switches_ == most_switches) give_up("it never ends");
    note(static_cast<std::uint64_t>(next->number) * 0x9E3779B97F4A7C15U + static_cast<std::uint64_t>(now_));
    hand_turn_to(next);
    wait_for_turn(me);  // for ever, if its node was killed meanwhile
}

Thread* Schedule::choose() {
    for (;;) {
        if (now_ >= next_event_) run_events();
        Nanos next = next_event_;
        ready_.clear();
        for (Thread* thread : threads_) {
            if (halted(thread->node)) continue;
            if (thread->state == Thread::State::asleep) {
                if (thread->until > now_) {
                    next = std::min(next, thread->until);
                    continue;
                }
                thread->state = Thread::State::ready;
            }
            ready_.push_back(thread);
        }
        if (!ready_.empty()) return ready_[dice_.below(ready_.size())];
        if (next == never) give_up("everybody sleeps for ever");
        if (next > end_of_time) give_up("it never ends");
        now_ = std::max(now_, next);
    }
}

void Schedule::give_up(const std::string& why) {
    if (traced)
        for (const Thread* thread : threads_)
            tell("thread " + std::to_string(thread->number) + " of node " + std::to_string(thread->node) +
                 " sleeps until " + std::to_string(thread->until));
    if (hopeless) hopeless(why);
    std::abort();
}

// ---- events

void Schedule::at(Nanos when, std::function<void()> event) {
    events_.emplace(std::pair(std::max(when, now_), ++events_made_), std::move(event));
    next_event_ = events_.begin()->first.first;
}

void Schedule::run_events() {
    in_event_ = true;
    while (!events_.empty() && events_.begin()->first.first <= now_) {
        const auto event = std::move(events_.begin()->second);
        events_.erase(events_.begin());
        event();
    }
    in_event_ = false;
    next_event_ = events_.empty() ? never : events_.begin()->first.first;
}

void Schedule::kill(Node node) {
    std::erase_if(threads_, [&](Thread* thread) {
        if (thread->node != node) return false;
        thread->state = Thread::State::gone;
        return true;
    });
}

void Schedule::halt(Node node, bool halted) { halted_[static_cast<std::size_t>(node)] = halted; }

void Schedule::tell(std::string_view text) {
    char line[1024];
    const Nanos since = now_ - first_moment;
    const int size = std::snprintf(line, sizeof line, "%9.3f ms  node %d.%-3d %.*s\n",
                                   static_cast<double>(since) / static_cast<double>(milli), node(),
                                   current_ ? current_->number : 0, static_cast<int>(text.size()), text.data());
    const auto length = std::min<std::size_t>(static_cast<std::size_t>(std::max(size, 0)), sizeof line - 1);
    if (::write(STDERR_FILENO, line, length) < 0) std::abort();
}

}  // namespace nebis::sim
