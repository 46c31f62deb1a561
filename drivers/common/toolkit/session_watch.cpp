// SPDX-License-Identifier: Apache-2.0
#include "toolkit/session_watch.hpp"

#include "base/fork.hpp"
#include "base/this_thread.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <list>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

namespace nebis::driver {

struct SessionWatch::State {
    static constexpr std::size_t max_kept = 2;
    static constexpr std::chrono::milliseconds ask_interval{250}, look_interval{50};
    static constexpr std::chrono::milliseconds max_connect_time{2000}, max_ask_time{1000};
    /// The spare is replaced this often while a statement is that old, so that it reaches the server that a new
    /// connection would. An old primary may still answer after a switchover, while its commits wait forever.
    static constexpr std::chrono::milliseconds spare_lifetime{2000};
    /// The spare stays open this long after the last slow statement.
    static constexpr std::chrono::milliseconds linger{2000};
    /// MySQL reports ages in whole seconds.
    static constexpr std::chrono::milliseconds age_resolution{1000};

    struct Report {
        Deadline asked, answered;
        std::vector<BusySession> sessions;

        /// A message may hold several statements, so the one that runs can be younger than the message.
        const BusySession* find_statement(Deadline sent) const {
            const auto found = std::ranges::find_if(sessions, [&](const BusySession& session) {
                return session.age >= (asked - sent - age_resolution) / 2 &&
                       session.age <= answered - sent + 2 * age_resolution;
            });
            return found == sessions.end() ? nullptr : &*found;
        }
        bool shows_end_of(Deadline sent) const { return asked >= sent && !find_statement(sent); }
    };

    struct Kept {
        Use use;
        Deadline sent;
        std::shared_ptr<const void> token;  ///< see `ServerWait::leave_unanswered`
        std::unique_ptr<Unanswered> connection;
    };

    /// Has the thread ask the server for as long as it exists.
    class Waiting {
    public:
        Waiting(State& state, Deadline sent) : state_(state) {
            const std::lock_guard lock(state_.mutex);
            entry_ = state_.waiting.insert(state_.waiting.end(), sent);
            state_.start();
        }
        ~Waiting() {
            const std::lock_guard lock(state_.mutex);
            state_.waiting.erase(entry_);
        }
        Waiting(const Waiting&) = delete;
        Waiting& operator=(const Waiting&) = delete;

    private:
        State& state_;
        std::list<Deadline>::iterator entry_;
    };

    State(OpenSpare open, bool extends) : open_spare(std::move(open)), extends_waits(extends) {}

    const OpenSpare open_spare;
    const bool extends_waits;
    const unsigned generation = base::process_generation();
    std::atomic<bool> has_kept{false};

    std::mutex mutex;
    std::condition_variable changed;
    std::list<Deadline> waiting;           ///< when each statement that a thread waits for was sent
    std::list<Kept> kept;                  ///< only the watching thread removes one
    std::shared_ptr<const Report> report;  ///< null unless the last question was answered
    bool running = false, stopping = false;
    std::thread thread;

    // Only the watching thread uses these two.
    Ask spare;
    Deadline spare_opened{};

    /// Requires `mutex`. If no thread can be started, every wait ends at its deadline.
    void start() noexcept {
        if (running) return changed.notify_all();
        if (generation != base::process_generation()) return;
        try {
            if (thread.joinable()) thread.join();
            thread = std::thread([this] { watch(); });
            running = true;
        } catch (const std::exception&) {  // the next slow statement tries again
        }
    }

    /// Requires `mutex`.
    std::optional<Deadline> oldest_statement() const {
        std::optional<Deadline> oldest;
        for (const Deadline sent : waiting) oldest = std::min(oldest.value_or(sent), sent);
        for (const Kept& one : kept) oldest = std::min(oldest.value_or(one.sent), one.sent);
        return oldest;
    }

    void watch() {
        base::is_engine_thread = true;
        std::unique_lock lock(mutex);
        while (changed.wait_for(lock, linger, [this] { return stopping || oldest_statement(); }) && !stopping) {
            const Deadline oldest = oldest_statement().value_or(Clock::now());
            lock.unlock();
            try {
                check(oldest);
            } catch (const std::exception&) {  // for example out of memory; the next round tries again
            }
            lock.lock();
            changed.notify_all();
            changed.wait_for(lock, ask_interval, [this] { return stopping; });
        }
        report = nullptr;
        running = false;
        const Ask closed = std::exchange(spare, nullptr);
        lock.unlock();
    }

    Result<Report> ask(Deadline oldest) {
        const Deadline now = Clock::now();
        const bool is_stale = now - spare_opened >= spare_lifetime && now - oldest >= spare_lifetime;
        if (!spare || is_stale) {
            // A full server refuses the new connection. The old one then stays.
            auto opened = open_spare(now + (spare ? max_ask_time : max_connect_time));
            spare_opened = Clock::now();
            if (!opened && !spare) return std::move(opened).error();
            if (opened) spare = *std::move(opened);
        }
        const Deadline asked = Clock::now();
        auto sessions = spare(asked + max_ask_time);
        if (sessions) return Report{asked, Clock::now(), *std::move(sessions)};
        spare = nullptr;
        return std::move(sessions).error();
    }

    /// Asks the server, and closes the kept connections whose statements have ended.
    void check(Deadline oldest) {
        auto answer = ask(oldest);
        // The kept connections may be what fills the server, and no other can take their place.
        const bool is_full = !answer && answer.error().code().ends_with("-connections");
        const auto latest = answer ? std::make_shared<const Report>(*std::move(answer)) : nullptr;
        std::list<Kept> ended;  // closed after the unlock
        const std::lock_guard lock(mutex);
        report = latest;
        for (auto next = kept.begin(); next != kept.end();) {
            const auto one = next++;
            if (latest ? !latest->shows_end_of(one->sent) : !is_full && !one->connection->has_reply()) continue;
            if (!is_full) one->connection->has_ended();
            ended.splice(ended.end(), kept, one);
        }
        has_kept = !kept.empty();
    }

    std::shared_ptr<const Report> last_report() {
        const std::lock_guard lock(mutex);
        return report;
    }

    /// Tells this thread's ServerWait if the server is running that statement.
    bool confirm_busy(const Report* seen, Deadline sent) const {
        const BusySession* session = seen && seen->asked >= sent ? seen->find_statement(sent) : nullptr;
        base::ServerWait* const wait = base::ServerWait::current();
        if (!session || !wait) return session != nullptr;
        const auto first = std::ranges::find_if(seen->sessions, &BusySession::explains_others);
        wait->server_is_busy(sent, seen->answered, (first == seen->sessions.end() ? *session : *first).cause);
        if (extends_waits) wait->trust_server(seen->answered);
        return true;
    }

    /// The same for the oldest statement of any thread.
    bool confirm_busy() {
        std::unique_lock lock(mutex);
        const auto seen = report;
        const auto oldest = oldest_statement();
        lock.unlock();
        return oldest && confirm_busy(seen.get(), *oldest);
    }
};

SessionWatch::SessionWatch(OpenSpare open_spare, bool extends_waits)
    : state_(std::make_shared<State>(std::move(open_spare), extends_waits)) {}

SessionWatch::~SessionWatch() {
    if (state_->generation != base::process_generation())
        base::never_destroy(state_);
    else
        base::stop_thread(state_->thread, state_->mutex, state_->changed, state_->stopping);
}

SessionWatch::End SessionWatch::await_slow(Deadline sent, Deadline deadline,
                                           const std::function<bool(Deadline)>& is_ready) {
    const State::Waiting waiting(*state_, sent);
    for (std::shared_ptr<const State::Report> seen;;) {
        if (auto latest = state_->last_report(); latest != seen) {
            seen = std::move(latest);
            state_->confirm_busy(seen.get(), sent);
        }
        const Deadline now = Clock::now(), until = base::ServerWait::extended(deadline);
        if (now >= until) return seen && seen->shows_end_of(sent) ? End::dead : End::unanswered;
        if (!is_ready(std::min(until, now + State::look_interval))) continue;
        // The statements that follow get time too.
        if (auto* const wait = base::ServerWait::current(); wait && state_->extends_waits)
            wait->trust_server(Clock::now());
        return End::answered;
    }
}

void SessionWatch::keep(Use use, Deadline sent, std::unique_ptr<Unanswered> connection) {
    base::ServerWait* const wait = base::ServerWait::current();
    State::Kept one{use, sent, wait ? wait->leave_unanswered() : nullptr, std::move(connection)};
    const std::lock_guard lock(state_->mutex);
    state_->start();
    if (!state_->running) return;  // nothing would ever close it
    state_->kept.push_back(std::move(one));
    state_->has_kept = true;
}

Result<void> SessionWatch::admit(Use use, Deadline deadline) {
    const auto has_room = [&] {
        return std::cmp_less(std::ranges::count(state_->kept, use, &State::Kept::use), State::max_kept);
    };
    while (state_->has_kept) {
        const bool is_busy = state_->confirm_busy();
        const Deadline now = Clock::now(), until = base::ServerWait::extended(deadline);
        std::unique_lock lock(state_->mutex);
        if (state_->changed.wait_until(lock, std::min(until, now + State::look_interval), has_room)) break;
        if (now < until) continue;
        return Error(is_busy ? ErrorKind::overloaded : ErrorKind::unavailable,
                     "the database has not answered earlier statements, so no further connection is opened", {},
                     "check the database, its synchronous standby and the network; requests resume by themselves")
            .with_code("sql-unanswered");
    }
    return {};
}

Deadline SessionWatch::extend_while_busy(Deadline deadline) {
    return state_->confirm_busy() ? base::ServerWait::extended(deadline) : deadline;
}

}  // namespace nebis::driver
