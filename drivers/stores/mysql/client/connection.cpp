// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include "errors.hpp"
#include "idle_timeout.hpp"
#include "server_checks.hpp"
#include "tls.hpp"
#include "toolkit/password_file.hpp"

#include <fcntl.h>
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

class UnansweredSocket final : public driver::SessionWatch::Unanswered {
public:
    /// Takes the connection away from the client library, whose descriptor is left with a socket that has no peer.
    explicit UnansweredSocket(int descriptor) noexcept : socket_(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0)) {
        const int unconnected = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (unconnected < 0) return;
        ::dup3(unconnected, descriptor, O_CLOEXEC);
        ::close(unconnected);
    }
    ~UnansweredSocket() override {
        if (socket_ >= 0) ::close(socket_);
    }
    UnansweredSocket(const UnansweredSocket&) = delete;
    UnansweredSocket& operator=(const UnansweredSocket&) = delete;

    bool has_reply() noexcept override {
        pollfd one{socket_, POLLIN, 0};
        return socket_ < 0 || ::poll(&one, 1, 0) > 0;
    }

private:
    const int socket_;
};

}  // namespace

Connection::~Connection() {
    if (inherited()) return;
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

bool Connection::await_reply(int& status, Deadline deadline) {
    using End = driver::SessionWatch::End;
    if (!watched_.watch || (status & MYSQL_WAIT_WRITE) != 0) return wait(status, base::ServerWait::extended(deadline));
    const Deadline sent = steady_clock::now();
    try {
        const End end = watched_.watch->await(sent, deadline, [&](Deadline until) { return wait(status, until); });
        if (end != End::unanswered) return end == End::answered;
        const auto socket = static_cast<int>(mysql_get_socket(handle_));
        watched_.watch->keep(watched_.use, sent, std::make_unique<UnansweredSocket>(socket));
    } catch (const std::bad_alloc&) {  // the library's call must still be ended
    }
    return false;
}

template <class Go>
bool Connection::finish(int status, Deadline deadline, Go go) {
    bool in_time = true;
    while (status != 0) {
        if (in_time && !await_reply(status, deadline)) {
            in_time = false;
            spent_ = true;
            // The library call must run to its end. After the shutdown it fails at once.
            ::shutdown(static_cast<int>(mysql_get_socket(handle_)), SHUT_RDWR);
        }
        if (!in_time) status &= MYSQL_WAIT_READ | MYSQL_WAIT_WRITE | MYSQL_WAIT_EXCEPT;
        status = go(status);
    }
    return in_time;
}

Result<std::unique_ptr<Connection>> Connection::open(const Options& options, Deadline deadline,
                                                     const driver::Watched& watched) {
    if (auto admitted = watched.admit(deadline); !admitted) return std::move(admitted).error();
    deadline = base::ServerWait::extended(deadline);
    auto places = places_of(options);
    if (!places) return std::move(places).error();
    const driver::UserWatch user(options.current_login);
    auto login = driver::login_of(options, "MySQL", "mysql-password-file");
    if (!login) return std::move(login).error();
    if (options.database.empty())
        return Error(ErrorKind::misconfigured, "`database` must be set for MySQL").with_code("mysql-database");
    const auto until = std::min(deadline, steady_clock::now() + options.connect_timeout);
    Error last = too_late();
    for (std::size_t i = 0; i < places->size(); ++i) {
        // An address that never replies must leave time for the others.
        const auto now = steady_clock::now();
        const auto share = (until - now) / static_cast<std::int64_t>(places->size() - i);
        if (share <= share.zero()) break;
        auto made = open_one(options, (*places)[i], *login, now + share);
        if (made) {
            (*made)->user_ = user;
            if (!(*made)->is_tidb()) (*made)->watched_ = watched;
            return made;
        }
        last = std::move(made).error();
    }
    return surely_not_applied(std::move(last));
}

Result<std::unique_ptr<Connection>> Connection::open_one(const Options& options, const Place& place, const Login& login,
                                                         Deadline deadline) {
    static std::once_flag once;
    std::call_once(once, [] { mysql_library_init(0, nullptr, nullptr); });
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
    const TlsHandshake handshake(raw, options.tls);
    const int status =
        mysql_real_connect_start(&opened, raw, text_or_null(place.host), login.username.c_str(), login.password.c_str(),
                                 options.database.c_str(), place.port, text_or_null(place.socket), flags);
    const bool in_time =
        made->finish(status, deadline, [&](int came) { return mysql_real_connect_cont(&opened, raw, came); });
    if (!in_time) return connect_error(0, "timed out");
    if (!opened) return connect_error(mysql_errno(raw), mysql_error(raw));
    if (ssl_mode_of(options.tls) >= SslMode::required && !mysql_get_ssl_cipher(raw))
        return connect_error(2026, "the server does not offer TLS");
    const bool mariadb = mariadb_connection(raw) != 0;
    if (mysql_get_server_version(raw) < (mariadb ? oldest_mariadb : oldest_mysql))
        return Error(ErrorKind::misconfigured, "the MySQL server is too old", {},
                     "use MariaDB 10.6, MySQL 8.0 or TiDB 7.5, or a newer version")
            .with_code("mysql-version");
    made->spent_ = false;
    if (auto pinned = made->pin(options, deadline); !pinned) return std::move(pinned).error();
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
    const auto timed_out = [] { return lost("timed out while waiting for the answer"); };
    int failed = 0;
    int status = mysql_real_query_start(&failed, handle_, sql.data(), sql.size());
    if (!finish(status, deadline, [&](int came) { return mysql_real_query_cont(&failed, handle_, came); }))
        return timed_out();
    for (;;) {
        if (failed != 0) return fault();
        MYSQL_RES* rows = nullptr;
        status = mysql_store_result_start(&rows, handle_);
        const bool in_time =
            finish(status, deadline, [&](int came) { return mysql_store_result_cont(&rows, handle_, came); });
        if (!in_time) {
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
        if (!finish(status, deadline, [&](int came) { return mysql_next_result_cont(&failed, handle_, came); }))
            return timed_out();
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
    return whole && usable();
}

bool Connection::usable() noexcept {
    if (spent_ || inherited()) return false;
    // The server sends nothing unrequested, except a final error or the end of the stream.
    pollfd one{static_cast<int>(mysql_get_socket(handle_)), POLLIN, 0};
    return ::poll(&one, 1, 0) == 0;
}

}  // namespace nebis::mysql
