// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"
#include "errors.hpp"

#include <poll.h>

#include <algorithm>
#include <utility>

// libpq can try several addresses itself, but in non-blocking mode it never gives up on one that does not respond.
namespace nebis::postgres {
namespace {

/// Divides the time until `deadline` among `count` candidates and returns when the first one's share ends.
Deadline end_of_share(Deadline deadline, std::size_t count) {
    const auto now = std::chrono::steady_clock::now();
    return count == 1 || deadline <= now ? deadline : now + (deadline - now) / static_cast<std::int64_t>(count);
}

/// Returns the most informative error among those of all addresses, with the details of all of them.
Error combine_faults(const std::vector<Error>& faults, bool timed_out) {
    // After a timeout, do not blame a read-only standby: the primary may only be slow.
    const auto telling = std::ranges::find_if(faults, [&](const Error& fault) {
        return fault.kind() != ErrorKind::unavailable && !(timed_out && fault.code() == "postgres-readonly");
    });
    std::string details;
    for (const Error& fault : faults) details.append(details.empty() ? "" : "; ").append(fault.detail());
    if (telling == faults.end()) return faults.size() == 1 ? faults.front() : unreachable(std::move(details));
    return Error(telling->kind(), telling->message(), std::move(details), telling->hint()).with_code(telling->code());
}

std::string server_of(const PGconn* connection) { return std::string(PQhost(connection)) + ":" + PQport(connection); }

}  // namespace

Result<std::unique_ptr<Connection>> Connection::open(const Options& options, Deadline deadline,
                                                     const driver::Watched& watched) {
    if (auto admitted = watched.admit(deadline); !admitted) return std::move(admitted).error();
    deadline = base::ServerWait::extended(deadline);
    const auto places = places_of(options);
    if (!places) return places.error();
    while (auto recovered = watched.take_recovered<Connection>()) {
        recovered->watched_ = watched;
        if (recovered->usable() && recovered->log_in(places->size() > 1, deadline)) return recovered;
    }
    const driver::UserWatch user(options.current_login);
    const auto parameters = parameters_of(options);
    if (!parameters) return parameters.error();

    std::vector<Error> faults;
    bool timed_out = false;
    // Attempts that used up their share, each with the end of its `connect_timeout`. They resume if all others fail.
    std::vector<std::pair<std::unique_ptr<Connection>, Deadline>> unfinished;
    std::vector<Place> slow;  // these have replied, but have not finished their logins in time
    const auto logs_in = [&](std::unique_ptr<Connection>& connection, Deadline until, Deadline limit) {
        auto up = connection->log_in(places->size() > 1, until);
        if (up) {
            connection->watched_ = watched;
            return true;
        }
        if (connection->connecting() && until < limit) {
            unfinished.emplace_back(std::move(connection), limit);
        } else {
            const bool is_late = std::chrono::steady_clock::now() >= until;
            timed_out |= is_late;
            if (is_late && connection->has_replied_ && !connection->reports_replies_)
                slow.push_back(connection->place_);
            faults.push_back(std::move(up).error());
        }
        return false;
    };
    for (std::size_t i = 0; i < places->size(); ++i) {
        const Deadline place_end = end_of_share(deadline, places->size() - i);
        const auto hosts = resolve((*places)[i]);
        if (!hosts) {
            faults.push_back(hosts.error());
            continue;
        }
        for (std::size_t j = 0; j < hosts->size(); ++j) {
            auto made = start(options, *parameters, (*hosts)[j]);
            if (!made) return made;
            (*made)->user_ = user;
            if (places->size() == 1) (*made)->wait_for_login(watched);
            const Deadline limit = std::min(deadline, std::chrono::steady_clock::now() + options.connect_timeout);
            if (logs_in(*made, std::min(limit, end_of_share(place_end, hosts->size() - j)), limit)) return made;
        }
    }
    for (auto& [connection, limit] : unfinished)
        if (logs_in(connection, limit, limit)) return std::move(connection);
    for (const Place& place : std::exchange(slow, {})) {
        base::ServerWait::login_was_answered();
        const Deadline until = base::ServerWait::extended(deadline);
        if (std::chrono::steady_clock::now() >= until) break;
        auto made = start(options, *parameters, place);
        if (!made) return made;
        (*made)->user_ = user;
        (*made)->wait_for_login(watched);
        if (logs_in(*made, until, until)) return made;
    }
    return combine_faults(faults, timed_out);
}

void Connection::wait_for_login(const driver::Watched& watched) {
    reports_replies_ = true;
    watched_ = watched;  // behind a pooler, the first query may wait
}

Result<std::unique_ptr<Connection>> Connection::start(const Options& options, Parameters parameters,
                                                      const Place& place) {
    parameters.emplace_back("host", place.host);
    parameters.emplace_back("hostaddr", place.number);
    parameters.emplace_back("port", place.port);
    std::vector<const char*> names, values;
    for (const auto& [name, value] : parameters) {
        names.push_back(name.c_str());
        values.push_back(value.c_str());
    }
    names.push_back(nullptr);
    values.push_back(nullptr);
    PGconn* const raw = PQconnectStartParams(names.data(), values.data(), 0);
    if (!raw) return Error(ErrorKind::unavailable, "out of memory").with_code("postgres-memory");
    std::shared_ptr<PGconn> owner(raw, [process = ::getpid()](PGconn* closed) {
        if (::getpid() == process) PQfinish(closed);  // see `inherited`
    });
    std::unique_ptr<Connection> made(new Connection(std::move(owner), options.statement_timeout));
    made->place_ = place;
    return made;
}

Result<void> Connection::connect(Deadline deadline) {
    if (PQstatus(connection_) == CONNECTION_BAD) polling_ = PGRES_POLLING_FAILED;
    while (connecting()) {
        const bool reads = polling_ == PGRES_POLLING_READING;
        if (!wait(reads ? POLLIN : POLLOUT, reports_replies_ ? base::ServerWait::extended(deadline) : deadline))
            return unreachable(server_of(connection_) + " timed out");
        polling_ = PQconnectPoll(connection_);
        if (!reads || polling_ == PGRES_POLLING_FAILED) continue;
        has_replied_ = true;
        if (reports_replies_) base::ServerWait::login_was_answered();
    }
    if (polling_ != PGRES_POLLING_OK || PQsetnonblocking(connection_, 1) != 0)
        return connect_error(PQerrorMessage(connection_));
    return {};
}

Result<void> Connection::log_in(bool is_one_of_several, Deadline deadline) {
    if (auto up = connect(deadline); !up) return up;
    if (PQserverVersion(connection_) < 140000)
        return Error(ErrorKind::misconfigured, "the PostgreSQL server is too old", {}, "use version 14 or newer")
            .with_code("postgres-version");
    auto session = query_alone(
        "SELECT pg_backend_pid(), current_setting('transaction_read_only'), current_setting('role'), "
        "current_setting('search_path')",
        deadline);
    if (!session) return surely_not_applied(std::move(session).error());
    if (is_one_of_several && session->bytes(0, 1) != "off")
        return error_of("25006", server_of(connection_) + " is read-only");
    // A pooler handles the login itself and reports an invented process id, because the client has no fixed backend.
    pooled_ = number_in(session->bytes(0, 0)) != PQbackendPID(connection_);
    identity_.add(std::string(session->bytes(0, 2)));
    identity_.add(std::string(session->bytes(0, 3)));
    return pin_settings(deadline);
}

}  // namespace nebis::postgres
