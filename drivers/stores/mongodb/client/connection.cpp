// SPDX-License-Identifier: Apache-2.0
#include "client/connection.hpp"

#include "client/call_scope.hpp"
#include "client/errors.hpp"

#include <algorithm>

namespace nebis::mongodb {
namespace {

/// Giving up a little early lets the caller learn that nothing was sent.
constexpr std::chrono::milliseconds reply_margin{50};
constexpr int max_read_attempts = 3;
constexpr std::size_t max_statements = 10'000;

bool has_passed(Deadline deadline) { return std::chrono::steady_clock::now() >= deadline; }

Doc write_command(Write kind, std::string_view collection, const Array& statements) {
    constexpr const char* names[][2] = {{"insert", "documents"}, {"update", "updates"}, {"delete", "deletes"}};
    const auto& name = names[static_cast<std::size_t>(kind)];
    return {{name[0], collection}, {name[1], statements}, {"ordered", false}};
}

}  // namespace

Result<void> Connection::acquire() {
    if (client_) return {};
    auto pool = cluster_->pool();
    if (!pool) return pool.error();
    pool_ = *std::move(pool);
    client_ = lib().mongoc_client_pool_try_pop(pool_.get());
    if (!client_) return Error(ErrorKind::overloaded, "too many connections to MongoDB are in use");
    CallScope::apply_to(client_);
    return {};
}

void Connection::release() noexcept {
    if (session_) lib().mongoc_client_session_destroy(std::exchange(session_, nullptr));
    if (client_) lib().mongoc_client_pool_push(pool_.get(), std::exchange(client_, nullptr));
    pool_.reset();
}

Result<void> Connection::select_server(Deadline deadline) {
    const CallScope scope(deadline);
    if (auto acquired = acquire(); !acquired) return acquired;
    const Deadline limit = cluster_->wait_limit(std::chrono::steady_clock::now());
    deadline = std::min(deadline - reply_margin, limit);
    bson_error_t error{};
    Owned<mongoc_server_description_t> server(nullptr, lib().mongoc_server_description_destroy);
    do {
        server.reset(lib().mongoc_client_select_server(client_, true, nullptr, &error));
    } while (!server && error.domain == MONGOC_ERROR_SERVER_SELECTION && !has_passed(deadline));
    if (!server && has_passed(limit)) cluster_->waited_in_vain(limit);
    if (!server) return client_error(error, false);

    // A direct connection selects its server in any state.
    const std::string_view type = lib().mongoc_server_description_type(server.get());
    if (type.starts_with("RS") && type != "RSPrimary")
        return Error(ErrorKind::unavailable, "this MongoDB server is not the primary", {},
                     "add replicaSet=NAME to `url`, and remove directConnection")
            .with_code("mongodb-secondary");
    server_kind_ = type == "Standalone"  ? ServerKind::standalone
                   : type == "RSPrimary" ? ServerKind::member
                                         : ServerKind::router;
    server_ = lib().mongoc_server_description_id(server.get());
    if (session_) return {};
    const Owned<mongoc_session_opt_t> options(lib().mongoc_session_opts_new(), lib().mongoc_session_opts_destroy);
    lib().mongoc_session_opts_set_causal_consistency(options.get(), false);
    session_ = lib().mongoc_client_start_session(client_, options.get(), &error);
    return session_ ? Result<void>() : client_error(error, false);
}

Result<Doc> Connection::send(const Doc& command, const char* database, bool writes, Deadline deadline) {
    if (has_passed(deadline))
        return Error(ErrorKind::unavailable, "no time was left to call MongoDB").with_code("mongodb-timeout");
    const CallScope scope(deadline);
    bson_error_t error{};
    const Doc options{{"serverId", int64(server_)}};
    if (!lib().mongoc_client_session_append(session_, options.get(), &error)) return client_error(error, false);
    bson_t storage;
    const bool ok =
        lib().mongoc_client_command_with_opts(client_, database ? database : cluster_->target().database.c_str(),
                                              command.get(), nullptr, options.get(), &storage, &error);
    Doc reply = Doc::copy_of(view_of(storage));
    lib().bson_destroy(&storage);
    if (reply.view().has("writeConcernError")) return server_error(reply.view().child("writeConcernError"), true);
    if (ok) return reply;
    if (error.domain == MONGOC_ERROR_SERVER) return server_error(reply.view(), writes);
    Error failure = client_error(error, writes);
    if (failure.code() == "mongodb-login") cluster_->login_refused(pool_);
    release();
    return failure;
}

Result<Doc> Connection::read(Doc command, Deadline deadline, const char* database) {
    command.add("maxTimeMS", millis_until(deadline));
    for (int attempt = 1;; ++attempt) {
        if (auto selected = select_server(deadline); !selected) return selected.error();
        auto reply = send(command, database, false, deadline);
        if (reply || !is_transient(reply.error()) || attempt == max_read_attempts || has_passed(deadline)) return reply;
    }
}

Result<Docs> Connection::query(Doc command, Deadline deadline) {
    Docs all;
    auto reply = read(std::move(command), deadline);
    for (const char* batch = "firstBatch"; reply; batch = "nextBatch") {
        const View cursor = reply->view().child("cursor");
        for (const View document : cursor.child(batch).children()) all.push_back(Doc::copy_of(document));
        if (cursor.number("id") == 0) return all;
        const std::string_view name = cursor.text("ns");
        reply = send({{"getMore", cursor.number("id")}, {"collection", name.substr(name.find('.') + 1)}}, nullptr,
                     false, deadline);
    }
    return reply.error();
}

Result<Docs> Connection::find(std::string_view collection, const Doc& filter, const Doc& order, std::size_t limit,
                              Deadline deadline, const Doc& fields) {
    if (limit == 0) return Docs();  // to the server, 0 means no limit
    const std::int64_t count = int64(std::min(limit, std::size_t{1} << 30));
    return query({{"find", collection},
                  {"filter", filter},
                  {"sort", order},
                  {"projection", fields},
                  {"limit", count},
                  {"batchSize", count + 1}},
                 deadline);
}

Result<StoreMillis> Connection::now(Deadline deadline) {
    const auto hello = read({{"hello", 1}}, deadline);
    if (!hello) return hello.error();
    return hello->view().number("localTime");
}

Result<Doc> Connection::change(Doc command, Deadline deadline, const char* database) {
    if (auto selected = select_server(deadline); !selected) return selected.error();
    command.add("writeConcern", Doc{{"w", "majority"}, {"j", true}, {"wtimeout", millis_until(deadline)}});
    command.add("maxTimeMS", millis_until(deadline));
    return send(command, database, true, deadline);
}

Result<Written> Connection::write_each(Write kind, std::string_view collection, std::span<const Doc> statements,
                                       Deadline deadline) {
    const auto size_of = [](const Doc& statement) { return statement.view().bytes().size(); };
    if (std::ranges::any_of(statements, [&](const Doc& one) { return size_of(one) > max_statement_bytes; }))
        return Error(ErrorKind::rejected_input, "a record is too large for a MongoDB document");
    Written written;
    for (std::size_t first = 0, end = 0; first < statements.size(); first = end) {
        Array batch;
        for (std::size_t bytes = 0; end < statements.size() && end - first < max_statements; ++end) {
            bytes += size_of(statements[end]);
            if (bytes > max_statement_bytes) break;
            batch.add(statements[end]);
        }
        const auto reply = change(write_command(kind, collection, batch), deadline);
        if (!reply && first == 0) return reply.error();
        if (!reply) return Error(ErrorKind::maybe_applied, reply.error().message(), reply.error().detail());
        written.matched += static_cast<std::size_t>(reply->view().number("n"));
        for (const View failure : reply->view().child("writeErrors").children()) {
            const auto index = static_cast<std::size_t>(failure.number("index"));
            if (index >= end - first) return server_error(failure, true);
            written.failures.emplace_back(first + index, Doc::copy_of(failure));
        }
    }
    return written;
}

Result<std::size_t> Connection::write(Write kind, std::string_view collection, std::span<const Doc> statements,
                                      Deadline deadline) {
    const auto written = write_each(kind, collection, statements, deadline);
    if (!written) return written.error();
    if (!written->failures.empty()) return server_error(written->failures.front().second.view(), true);
    return written->matched;
}

}  // namespace nebis::mongodb
