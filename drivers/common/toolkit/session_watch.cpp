// SPDX-License-Identifier: Apache-2.0
#include "toolkit/session_watch.hpp"

#include "base/fork.hpp"
#include "base/this_thread.hpp"
#include "nebis/detail/defaults.hpp"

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
        Deadline reachable_since{};  ///< before that, a statement may have waited in a pooler

        /// A message may hold several statements, so the one that runs can be younger than the message.
        const BusySession* find_statement(Deadline sent) const {
            const auto found = std::ranges::find_if(sessions, [&](const BusySession& session) {
                return session.age >= (asked - std::max(sent, reachable_since) - age_resolution) / 2 &&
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
        bool is_lost = false;  ///< it cannot recover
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

    /// Notes the replies to the spare's login.
    class LoginListener final : public base::ServerWait {
    public:
        LoginListener(State& state, Deadline started) noexcept : state_(state), started_(started) {}
        bool has_heard() const noexcept { return has_heard_; }

        Deadline limit() const noexcept override { return {}; }
        void server_is_busy(Deadline, Deadline, const base::SlowCause&) override {}
        std::shared_ptr<const void> leave_unanswered() override { return nullptr; }

    private:
        void on_login_reply(Deadline) noexcept override {
            has_heard_ = true;
            const std::lock_guard lock(state_.mutex);
            state_.only_logins_since = state_.only_logins_since.value_or(started_);
        }

        State& state_;
        const Deadline started_;
        bool has_heard_ = false;
    };

    State(OpenSpare open, bool extends, Logins its_logins)
        : open_spare(std::move(open)), extends_waits(extends), logins(its_logins) {}

    const OpenSpare open_spare;
    const bool extends_waits;
    const Logins logins;
    const unsigned generation = base::process_generation();
    std::atomic<bool> has_kept{false}, has_recovered{false};
    /// With `Logins::unseen`: when the first question since the server's last reply was asked, or the epoch.
    std::atomic<Deadline> silent_since{};

    std::mutex mutex;
    std::condition_variable changed;
    std::list<Deadline> waiting;   ///< when each statement that a thread waits for was sent
    std::list<Kept> kept;          ///< only the watching thread removes one
    std::optional<Report> report;  ///< empty unless the last question was answered
    /// Since then the server has counted as alive, and has answered no question.
    std::optional<Deadline> only_logins_since;
    std::list<Kept> recovered;
    bool running = false, stopping = false;
    std::thread thread;

    // Only the watching thread uses these.
    Ask spare;
    Deadline spare_opened{}, reachable_since{};
    std::optional<Deadline> stall_seen;  ///< when a report last had a statement that was older than `spare_lifetime`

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
        report.reset();
        only_logins_since.reset();
        running = false;
        const Ask closed = std::exchange(spare, nullptr);
        lock.unlock();
    }

    Result<Report> ask(Deadline oldest) {
        const Deadline now = Clock::now();
        const bool is_stale = now - spare_opened >= spare_lifetime && now - oldest >= spare_lifetime;
        const bool logs_in = !spare || is_stale;
        if (logs_in) {
            // A full server refuses the new connection. The old one then stays.
            auto opened = open_spare(now + max_connect_time);
            spare_opened = Clock::now();
            if (!opened && !spare) return std::move(opened).error();
            if (opened) spare = *std::move(opened);
        }
        const Deadline asked = Clock::now();
        auto sessions = spare(asked + max_ask_time);
        if (sessions) return Report{asked, Clock::now(), *std::move(sessions)};
        spare = nullptr;
        // Only a login tells a pooler that waits from a server that is gone.
        return logs_in ? Result<Report>(std::move(sessions).error()) : ask(oldest);
    }

    /// Returns true if the question that starts now counts as a sign of life for as long as it has no answer.
    bool trusts_silence(Deadline now) {
        if (logins == Logins::unseen && silent_since.load() == Deadline{}) silent_since = now;
        // When a stall ends, the work that has piled up can keep a server from replying even to a login.
        const auto since = logins == Logins::unseen ? silent_since.load() : stall_seen;
        if (!since || now - *since >= nebis::detail::max_wait_for_slow_store) return false;
        const std::lock_guard lock(mutex);
        only_logins_since = only_logins_since.value_or(now);
        return true;
    }

    /// Asks the server, and ends the wait of the kept connections whose statements have ended.
    void check(Deadline oldest) {
        const Deadline started = Clock::now();
        LoginListener listener(*this, started);
        const bool may_be_silent = trusts_silence(started);
        auto answer = ask(oldest);
        const Deadline now = Clock::now();
        if (answer) silent_since = Deadline{};
        if (answer && std::ranges::any_of(answer->sessions, [](const auto& one) { return one.age > spare_lifetime; }))
            stall_seen = now;
        const bool is_silent = may_be_silent && now - started >= max_ask_time;
        recover_kept();
        const bool is_full = !answer && answer.error().code().ends_with("-connections");
        std::list<Kept> ended;  // closed after the unlock
        const std::lock_guard lock(mutex);
        if (answer && only_logins_since && now - *only_logins_since >= ask_interval && !report) reachable_since = now;
        if (answer) answer->reachable_since = reachable_since;
        report = answer ? std::optional(*std::move(answer)) : std::nullopt;
        const bool only_logins = !report && (is_full || is_silent || listener.has_heard());
        only_logins_since = only_logins ? std::optional(only_logins_since.value_or(started)) : std::nullopt;
        for (auto next = kept.begin(); next != kept.end();) {
            const auto one = next++;
            const bool has_failed = one->is_lost || (one->use != Use::requests && one->connection->has_reply());
            const bool has_ended = report ? report->shows_end_of(one->sent) : has_failed;
            // The kept connections may be what fills the server, and no other can take their place.
            const bool must_make_room = is_full && now - one->sent >= nebis::detail::max_wait_for_slow_store;
            if (!has_ended && !must_make_room) continue;
            if (has_ended) one->connection->has_ended();
            ended.splice(ended.end(), kept, one);
        }
        has_kept = !kept.empty();
    }

    /// Makes the kept connections that have their replies available again.
    void recover_kept() {
        std::unique_lock lock(mutex);
        for (auto next = kept.begin(); next != kept.end();) {
            const auto one = next++;
            if (one->use != Use::requests || one->is_lost || !one->connection->has_reply()) continue;
            lock.unlock();
            one->is_lost = !one->connection->recover(Clock::now() + max_ask_time);
            if (!one->is_lost) one->token = nullptr;
            lock.lock();
            if (one->is_lost) continue;
            recovered.splice(recovered.end(), kept, one);
            has_recovered = true;
        }
    }

    /// True if the server has answered a question since `sent`, and does not run that statement.
    bool shows_end_of(Deadline sent) {
        const std::lock_guard lock(mutex);
        return report && report->shows_end_of(sent);
    }

    /// Returns why the statement is unanswered, or nothing if the server is not known to be slow.
    std::optional<base::SlowCause> cause_of_delay(Deadline sent, Deadline now) {
        const std::lock_guard lock(mutex);
        if (report && report->asked >= sent) {
            const BusySession* const session = report->find_statement(sent);
            if (!session) return std::nullopt;
            const auto first = std::ranges::find_if(report->sessions, &BusySession::explains_others);
            return (first == report->sessions.end() ? *session : *first).cause;
        }
        if (!only_logins_since || now - *only_logins_since < ask_interval ||
            now - sent >= nebis::detail::max_wait_for_slow_store)
            return std::nullopt;
        return base::SlowCause{
            "the server does not say what it is running",
            "check whether a pooler is paused or full, and whether the server has a free connection"};
    }

    /// Tells this thread's ServerWait if the server is slow with that statement. What the server has said last holds
    /// until the next question has ended.
    bool confirm_busy(Deadline sent) {
        const Deadline now = Clock::now();
        const auto cause = cause_of_delay(sent, now);
        base::ServerWait* const wait = base::ServerWait::current();
        if (!cause || !wait) return cause.has_value();
        wait->server_is_busy(sent, now, *cause);
        if (extends_waits) wait->trust_server(now);
        return true;
    }

    /// The same for the oldest statement of any thread.
    bool confirm_busy() {
        std::unique_lock lock(mutex);
        const auto oldest = oldest_statement();
        lock.unlock();
        return oldest && confirm_busy(*oldest);
    }
};

SessionWatch::SessionWatch(OpenSpare open_spare, bool extends_waits, Logins logins)
    : state_(std::make_shared<State>(std::move(open_spare), extends_waits, logins)) {}

SessionWatch::~SessionWatch() {
    if (state_->generation != base::process_generation())
        base::never_destroy(state_);
    else
        base::stop_thread(state_->thread, state_->mutex, state_->changed, state_->stopping);
}

SessionWatch::End SessionWatch::await_slow(Deadline sent, Deadline deadline,
                                           const std::function<bool(Deadline)>& is_ready) {
    const State::Waiting waiting(*state_, sent);
    for (;;) {
        state_->confirm_busy(sent);
        const Deadline now = Clock::now(), until = base::ServerWait::extended(deadline);
        if (now >= until) return state_->shows_end_of(sent) ? End::dead : End::unanswered;
        if (!is_ready(std::min(until, now + State::look_interval))) continue;
        // The statements that follow get time too.
        if (auto* const wait = base::ServerWait::current(); wait && state_->extends_waits)
            wait->trust_server(Clock::now());
        return End::answered;
    }
}

void SessionWatch::server_has_replied() noexcept {
    if (state_->silent_since.load(std::memory_order_relaxed) != Deadline{}) state_->silent_since = Deadline{};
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

std::unique_ptr<SessionWatch::Unanswered> SessionWatch::take_recovered() {
    if (!state_->has_recovered || state_->generation != base::process_generation()) return nullptr;
    const std::lock_guard lock(state_->mutex);
    if (state_->recovered.empty()) return nullptr;
    auto connection = std::move(state_->recovered.front().connection);
    state_->recovered.pop_front();
    state_->has_recovered = !state_->recovered.empty();
    return connection;
}

Result<void> SessionWatch::admit(Use use, Deadline deadline) {
    const auto has_room = [&] {
        if (use == Use::requests && !state_->recovered.empty()) return true;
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
