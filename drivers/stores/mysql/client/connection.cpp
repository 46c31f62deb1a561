// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include "errors.hpp"
#include "idle_timeout.hpp"
#include "server_checks.hpp"
#include "tls.hpp"
#include "toolkit/password_file.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <utility>

namespace nebis::mysql {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

constexpr unsigned long oldest_mariadb = 100600, oldest_mysql = 80004;  // SKIP LOCKED, JSON_TABLE
constexpr std::int64_t longest_poll = 60'000;
constexpr std::size_t packet_header = 8;  // a packet's bytes besides the SQL text, rounded up

std::int64_t millis_until(Deadline deadline) {
    return std::chrono::ceil<milliseconds>(deadline - steady_clock::now()).count();
}

bool has_passed(Deadline deadline) { return steady_clock::now() >= base::ServerWait::extended(deadline); }

/// For `localhost`, the client library ignores the port and uses its default socket. That is right only for the default
/// port, and only if the socket exists: a server in a container has none.
bool needs_tcp(const Place& place) {
    return place.host == "localhost" && (place.port != MARIADB_PORT || ::access(MARIADB_UNIX_ADDR, F_OK) != 0);
}

int resume_reply(MYSQL* handle, int events) {
    my_bool failed = 0;
    return mysql_read_query_result_cont(&failed, handle, events);
}

int resume_rows(MYSQL* handle, int events) {
    MYSQL_RES* rows = nullptr;
    const int status = mysql_store_result_cont(&rows, handle, events);
    mysql_free_result(rows);
    return status;
}

int resume_next_reply(MYSQL* handle, int events) {
    int failed = 0;
    return mysql_next_result_cont(&failed, handle, events);
}

}  // namespace

Connection::~Connection() {
    if (inherited()) return;
    const TlsErrorScope tls_errors;
    if (unanswered_) abort([this](int events) { return unanswered_(handle_, events); });
    // `mysql_close` sends a quit command, which would block if the server does not read.
    if (spent_) ::shutdown(static_cast<int>(mysql_get_socket(handle_)), SHUT_RDWR);
    mysql_close(handle_);
}

bool Connection::wait(int& status, Deadline deadline) {
    pollfd one{static_cast<int>(mysql_get_socket(handle_)), 0, 0};
    if (status & MYSQL_WAIT_READ) one.events |= POLLIN;
    if (status & MYSQL_WAIT_WRITE) one.events |= POLLOUT;
    if (status & MYSQL_WAIT_EXCEPT) one.events |= POLLPRI;
    for (;;) {
        const auto left = std::clamp<std::int64_t>(millis_until(deadline), 0, longest_poll);
        const int ready = ::poll(&one, 1, static_cast<int>(left));
        if (ready == 0 && steady_clock::now() >= deadline) return false;
        if (ready == 0 || (ready < 0 && errno == EINTR)) continue;
        int came = 0;
        if (one.revents & (POLLIN | POLLHUP | POLLERR | POLLNVAL)) came |= MYSQL_WAIT_READ;
        if (one.revents & POLLOUT) came |= MYSQL_WAIT_WRITE;
        if (one.revents & POLLPRI) came |= MYSQL_WAIT_EXCEPT;
        // Wake a call that waits to write, so that its write fails and reports the broken connection.
        if (one.revents & (POLLHUP | POLLERR | POLLNVAL)) came |= status & MYSQL_WAIT_WRITE;
        status = came;
        return true;
    }
}

/// A library call must run to its end. After the shutdown it fails at once.
template <class Go>
void Connection::abort(Go go) noexcept {
    spent_ = true;
    ::shutdown(static_cast<int>(mysql_get_socket(handle_)), SHUT_RDWR);
    while (go(MYSQL_WAIT_READ | MYSQL_WAIT_WRITE) != 0) {}
}

template <class Go>
bool Connection::finish(int status, Deadline deadline, Go go) {
    while (status != 0) {
        if (!wait(status, base::ServerWait::extended(deadline))) return abort(go), false;
        status = go(status);
    }
    return true;
}

template <class Go>
bool Connection::read(int status, Deadline deadline, Go go, Resume resume) {
    using End = driver::SessionWatch::End;
    if (!watched_.watch) return finish(status, deadline, go);
    for (; status != 0; status = go(status)) {
        const Deadline sent = steady_clock::now();
        End end = End::dead;
        try {
            end = watched_.watch->await(sent, deadline, [&](Deadline until) { return wait(status, until); });
        } catch (const std::bad_alloc&) {  // the library's call must still be ended
        }
        if (end == End::answered) continue;
        if (end == End::dead || !hand_to_watch(sent, resume)) abort(go);
        return false;
    }
    return true;
}

/// Leaves this connection with a handle that is not connected. Returns false if it still has its own.
bool Connection::hand_to_watch(Deadline sent, Resume resume) noexcept {
    spent_ = true;
    MYSQL* const unconnected = mysql_init(nullptr);
    std::unique_ptr<Connection> kept(unconnected ? new (std::nothrow) Connection(unconnected) : nullptr);
    if (!kept) return mysql_close(unconnected), false;
    mysql_options(unconnected, MYSQL_OPT_NONBLOCK, nullptr);
    std::swap(handle_, kept->handle_);
    kept->watch_.take_over(kept->handle_);
    kept->unanswered_ = resume;
    kept->longest_ = longest_;
    kept->mariadb_ = mariadb_;
    kept->galera_ = galera_;
    kept->was_lent_ = was_lent_;
    try {
        kept->user_ = user_;
        watched_.watch->keep(watched_.use, sent, std::move(kept));
    } catch (const std::bad_alloc&) {  // it is closed
    }
    return true;
}

bool Connection::has_reply() noexcept {
    int events = MYSQL_WAIT_READ;
    return wait(events, Deadline{});
}

bool Connection::recover(Deadline deadline) {
    if (was_lent_) return false;  // a body may have changed anything in the session
    const TlsErrorScope tls_errors;
    const auto read_on = [&](int status, Resume resume) {
        return read(
            status, deadline, [&](int came) { return resume(handle_, came); }, resume);
    };
    if (!read_on(MYSQL_WAIT_READ, std::exchange(unanswered_, nullptr))) return false;
    for (;;) {
        if (handle_->status == MYSQL_STATUS_GET_RESULT) {
            MYSQL_RES* rows = nullptr;
            const int status = mysql_store_result_start(&rows, handle_);
            mysql_free_result(rows);
            if (!read_on(status, resume_rows)) return false;
        }
        if (mysql_errno(handle_) != 0 || !mysql_more_results(handle_)) break;
        int failed = 0;
        if (!read_on(mysql_next_result_start(&failed, handle_), resume_next_reply)) return false;
    }
    if (mysql_errno(handle_) != 0) (void)fault();
    tidy(deadline);
    return usable();
}

Result<std::unique_ptr<Connection>> Connection::open(const Options& options, Deadline deadline,
                                                     const driver::Watched& watched) {
    if (auto admitted = watched.admit(deadline); !admitted) return std::move(admitted).error();
    deadline = base::ServerWait::extended(deadline);
    while (auto recovered = watched.take_recovered<Connection>()) {
        recovered->watched_ = watched;
        if (recovered->usable() && recovered->pin(options, deadline)) return recovered;
    }
    auto places = places_of(options);
    if (!places) return std::move(places).error();
    const driver::UserWatch user(options.current_login);
    auto login = driver::login_of(options, "MySQL", "mysql-password-file");
    if (!login) return std::move(login).error();
    if (options.database.empty())
        return Error(ErrorKind::misconfigured, "`database` must be set for MySQL").with_code("mysql-database");
    const auto until = std::min(deadline, steady_clock::now() + options.connect_timeout);
    Error last = too_late();
    const auto try_place = [&](const Place& place, const OnReply& on_reply, Deadline end) {
        auto made = open_one(options, place, *login, on_reply, end);
        if (!made) {
            last = std::move(made).error();
            return std::unique_ptr<Connection>();
        }
        (*made)->user_ = user;
        if (!(*made)->is_tidb()) (*made)->watched_ = watched;
        return *std::move(made);
    };
    // One of several addresses may be a replica, so its replies are a sign of life only after all have failed.
    std::vector<const Place*> slow;
    for (std::size_t i = 0; i < places->size(); ++i) {
        // An address that never replies must leave time for the others.
        const auto now = steady_clock::now();
        const auto share = (until - now) / static_cast<std::int64_t>(places->size() - i);
        if (share <= share.zero()) break;
        bool has_replied = false;
        const OnReply on_reply =
            places->size() == 1 ? OnReply(base::ServerWait::login_was_answered) : [&] { has_replied = true; };
        if (auto made = try_place((*places)[i], on_reply, now + share)) return made;
        if (has_replied && steady_clock::now() >= now + share) slow.push_back(&(*places)[i]);
    }
    for (const Place* place : slow) {
        base::ServerWait::login_was_answered();
        if (has_passed(until)) break;
        if (auto made = try_place(*place, base::ServerWait::login_was_answered, until)) return made;
    }
    return surely_not_applied(std::move(last));
}

Result<std::unique_ptr<Connection>> Connection::open_one(const Options& options, const Place& place, const Login& login,
                                                         const OnReply& note_reply, Deadline deadline) {
    static std::once_flag once;
    std::call_once(once, [] { mysql_library_init(0, nullptr, nullptr); });
    const TlsErrorScope tls_errors;
    MYSQL* const raw = mysql_init(nullptr);
    if (!raw) return Error(ErrorKind::unavailable, "out of memory").with_code("mysql-memory");
    std::unique_ptr<Connection> made(new Connection(raw));
    made->spent_ = true;  // until the connection has passed the checks below
    if (auto ready = prepare_handle(raw, options); !ready) return std::move(ready).error();
    if (needs_tcp(place)) {
        const unsigned protocol = MYSQL_PROTOCOL_TCP;
        mysql_options(raw, MYSQL_OPT_PROTOCOL, &protocol);
    }
    made->watch_.join(raw);
    const auto text_or_null = [](const std::string& text) { return text.empty() ? nullptr : text.c_str(); };
    constexpr unsigned long flags = CLIENT_MULTI_STATEMENTS | CLIENT_FOUND_ROWS | CLIENT_REMEMBER_OPTIONS;
    MYSQL* opened = nullptr;
    bool handshake_timed_out = false;
    TlsHandshake handshake(raw, options.tls, [&] {
        int events = MYSQL_WAIT_READ;
        handshake_timed_out = !made->wait(events, base::ServerWait::extended(deadline));
        if (!handshake_timed_out) note_reply();
        return !handshake_timed_out;
    });
    const int status =
        mysql_real_connect_start(&opened, raw, text_or_null(place.host), login.username.c_str(), login.password.c_str(),
                                 options.database.c_str(), place.port, text_or_null(place.socket), flags);
    const bool in_time = made->finish(status, deadline, [&](int came) {
        const int next = mysql_real_connect_cont(&opened, raw, came);
        if ((came & MYSQL_WAIT_READ) != 0 && (next != 0 || opened)) note_reply();
        return next;
    });
    if (!in_time || handshake_timed_out) return connect_error(0, "timed out");
    if (!opened) return connect_error(mysql_errno(raw), mysql_error(raw));
    if (ssl_mode_of(options.tls) >= SslMode::required && !mysql_get_ssl_cipher(raw))
        return connect_error(2026, "the server does not offer TLS");
    made->mariadb_ = mariadb_connection(raw) != 0;
    if (mysql_get_server_version(raw) < (made->mariadb_ ? oldest_mariadb : oldest_mysql))
        return Error(ErrorKind::misconfigured, "the MySQL server is too old", {},
                     "use MariaDB 10.6, MySQL 8.0 or TiDB 7.5, or a newer version")
            .with_code("mysql-version");
    made->spent_ = false;
    if (auto pinned = made->pin(options, deadline); !pinned) return std::move(pinned).error();
    base::ServerWait::login_was_answered();
    return made;
}

Result<void> Connection::pin(const Options& options, Deadline deadline) {
    longest_ = 1 << 16;
    Script script;
    // Nebis's statements normally wait for no lock. If another session forces a wait, one second is the shortest usable
    // timeout: MariaDB accepts 0, but then fails commits after SKIP LOCKED. Only MariaDB can limit the time of a write,
    // and the /*M! comment hides that setting from MySQL.
    script
        .open(
            "SET autocommit=1,time_zone='+00:00',sql_mode='STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',innodb_lock_"
            "wait_timeout=1,lock_wait_timeout=1,group_concat_max_len=1048576,foreign_key_checks=1,unique_checks=1"
            "/*M!,max_statement_time=")
        .number(std::max<std::int64_t>(1, std::chrono::ceil<std::chrono::seconds>(options.statement_timeout).count()))
        .sql("*/")
        .close();
    script.statement("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
    const auto limits = script.statement("SELECT @@max_allowed_packet");
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    longest_ = static_cast<std::size_t>((*answers)[limits].number(0, 0));
    if (auto primary = verify_primary(*this, options, deadline); !primary) return primary;
    if (!galera_) return {};
    // Reads wait until this node has applied what the others have committed, so that a retry finds its record.
    if (auto set = query("SET wsrep_sync_wait=@@wsrep_sync_wait|1", deadline); !set) return std::move(set).error();
    return {};
}

Error Connection::fault() {
    const unsigned number = mysql_errno(handle_);
    if (is_clients(number) || number == 0 || is_farewell(number)) {
        spent_ = true;
        return lost(number == 0 ? "timed out while waiting for the answer" : mysql_error(handle_));
    }
    refusal_ = number;
    Error said = error_of(number, mysql_error(handle_));
    if (connection_is_spent(said)) spent_ = true;
    return said;
}

Result<Answers> Connection::run(const Script& script, Deadline deadline) {
    refusal_ = 0;
    if (has_passed(deadline)) return too_late();
    if (script.sql().size() + packet_header > longest_) return too_big();
    Answers answers;
    answers.reserve(script.statements());
    Result<void> sent;
    if (galera_) {
        // Inside a multi-statement, Galera can acknowledge a COMMIT that lost certification.
        for (std::size_t i = 0; sent && i < script.statements(); ++i)
            sent = exchange(script.sql_of(i), answers, deadline);
    } else {
        sent = exchange(script.sql(), answers, deadline);
    }
    if (sent) return answers;
    if (answers.size() < script.decisive()) return std::move(sent).error();
    spent_ = true;
    return answers;
}

Result<void> Connection::exchange(std::string_view sql, Answers& answers, Deadline deadline) {
    const TlsErrorScope tls_errors;
    const auto timed_out = [] { return lost("timed out while waiting for the answer"); };
    int failed = 0;
    int status = mysql_send_query_start(&failed, handle_, sql.data(), sql.size());
    if (!finish(status, deadline, [&](int came) { return mysql_send_query_cont(&failed, handle_, came); }))
        return timed_out();
    if (failed != 0) return fault();
    my_bool refused = 0;
    status = mysql_read_query_result_start(&refused, handle_);
    const auto read_reply = [&](int came) { return mysql_read_query_result_cont(&refused, handle_, came); };
    if (!read(status, deadline, read_reply, resume_reply)) return timed_out();
    if (refused != 0) return fault();
    for (;;) {
        if (failed != 0) return fault();
        MYSQL_RES* rows = nullptr;
        status = mysql_store_result_start(&rows, handle_);
        const auto read_rows = [&](int came) { return mysql_store_result_cont(&rows, handle_, came); };
        if (!read(status, deadline, read_rows, resume_rows)) {
            mysql_free_result(rows);
            return timed_out();
        }
        // Check the error number: `mysql_field_count` is 0 both without rows and if the connection broke between rows.
        if (rows)
            answers.emplace_back(rows);
        else if (mysql_errno(handle_) == 0)
            answers.emplace_back(mysql_affected_rows(handle_));
        else
            return fault();
        if (!mysql_more_results(handle_)) return {};
        status = mysql_next_result_start(&failed, handle_);
        const auto read_next = [&](int came) { return mysql_next_result_cont(&failed, handle_, came); };
        if (!read(status, deadline, read_next, resume_next_reply)) return timed_out();
    }
}

Result<Answer> Connection::query(std::string_view sql, Deadline deadline) {
    Script script;
    script.statement(sql);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    return std::move(answers->front());
}

void Connection::tidy(Deadline deadline) {
    if (spent_) return;
    Script script;
    script.statement("ROLLBACK");
    write_release(script);
    if (!run(script, deadline)) spent_ = true;
}

bool Connection::take_back() noexcept {
    watch_.body_ends();
    const auto none = static_cast<my_socket>(-1);
    const bool whole =
        mysql_get_socket(handle_) != none && handle_->status == MYSQL_STATUS_READY && !mysql_more_results(handle_);
    if (!whole) spent_ = true;
    if (whole && mysql_get_ssl_cipher(handle_)) make_non_blocking(handle_);  // some calls restore the blocking mode
    return whole && usable();
}

bool Connection::usable() noexcept {
    if (spent_ || inherited()) return false;
    // The server sends nothing unrequested, except a final error or the end of the stream.
    pollfd one{static_cast<int>(mysql_get_socket(handle_)), POLLIN, 0};
    return ::poll(&one, 1, 0) == 0;
}

}  // namespace nebis::mysql
