// SPDX-License-Identifier: Apache-2.0
#include "redis_client/router.hpp"

#include "redis_client/errors.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

namespace nebis::redis {
namespace {

/// Sends all calls to one server: the single server, or the master that the Sentinels report.
class MasterRouter final : public Router {
public:
    MasterRouter(std::shared_ptr<ServerTopology> servers, Confirm confirm)
        : servers_(std::move(servers)), confirm_(std::move(confirm)) {}

    Result<void> prepare(Deadline deadline) override {
        if (connection_ && connection_->usable() && !servers_->is_replaced(connection_->address())) {
            driver::follow_user(connection_, [&] { return servers_->connect_master(deadline); });
            return {};
        }
        connection_.reset();
        auto made = servers_->connect_master(deadline);
        if (!made) return std::move(made).error();
        connection_ = *std::move(made);
        return {};
    }

    void run(std::span<const Call> calls, std::span<Result<Reply>> out, Deadline deadline) override {
        if (calls.empty()) return;
        if (auto ready = prepare(deadline); !ready) {
            for (auto& one : out) one = ready.error();
            return;
        }
        std::vector<std::size_t> rows(calls.size());
        std::iota(rows.begin(), rows.end(), std::size_t{0});
        rows = pass(calls, rows, out, deadline, false);
        // These calls did not run because Redis lost their scripts (restart, failover, SCRIPT FLUSH). Send the text.
        if (!rows.empty()) pass(calls, rows, out, deadline, true);
    }

private:
    /// Returns the rows whose script the server doesn't know.
    std::vector<std::size_t> pass(std::span<const Call> calls, const std::vector<std::size_t>& rows,
                                  std::span<Result<Reply>> out, Deadline deadline, bool with_text) {
        Commands commands;
        for (const std::size_t row : rows) append(commands, calls[row], with_text);
        append(commands, confirm_, calls[rows.back()], deadline);
        std::optional<Error> lost;
        if (auto sent = connection_->send(commands, deadline); !sent) lost = std::move(sent).error();
        std::vector<std::size_t> unknown;
        bool elsewhere = false;
        for (const std::size_t row : rows) {
            if (lost) {
                out[row] = *lost;
                continue;
            }
            auto reply = connection_->receive(deadline);
            if (!reply) {
                lost = reply.error();
                out[row] = std::move(reply).error();
            } else if (reply->error_word() == "NOSCRIPT" && !with_text) {
                unknown.push_back(row);
            } else if (reply->is_error()) {
                elsewhere = elsewhere || wants_another_server(*reply);
                out[row] = error_of(*reply, "running a script");
            } else {
                out[row] = *std::move(reply);
            }
        }
        if (confirm_.replicas > 0) {
            auto confirmed = lost ? Result<bool>(false) : receive_confirmation(*connection_, confirm_, deadline);
            if (!confirmed || !*confirmed) mark_unconfirmed(rows, out);
            if (!confirmed) lost = std::move(confirmed).error();
        }
        if (lost) {
            for (const std::size_t row : unknown)
                out[row] = Error(ErrorKind::unavailable, lost->message(), lost->detail(), lost->hint());
            unknown.clear();
        }
        if (lost || elsewhere) {
            servers_->doubt_master();
            if (unknown.empty()) connection_.reset();
        }
        return unknown;
    }

    const std::shared_ptr<ServerTopology> servers_;
    const Confirm confirm_;
    std::unique_ptr<Connection> connection_;
};

}  // namespace

void append(Commands& out, const Confirm& confirm, const Call& last, Deadline deadline) {
    if (confirm.replicas <= 0) return;
    // A script that starts with DEL may write even when Redis is out of memory.
    constexpr std::string_view write_marker =
        "redis.call('DEL', KEYS[1]) redis.call('SET', KEYS[1], '') return redis.call('DEL', KEYS[1])";
    out.add({"EVAL", write_marker, "1", confirm.marker_prefix + '{' + std::string(tag_of(last.keys.front())) + '}'});
    using std::chrono::milliseconds;
    // WAIT must reply before the deadline. Its timeout must not be 0, which means no limit.
    const auto rest = std::chrono::floor<milliseconds>(deadline - std::chrono::steady_clock::now()) * 3 / 4;
    const auto timeout = std::max(milliseconds(1), std::min(confirm.timeout, rest));
    out.add({"WAIT", std::to_string(confirm.replicas), std::to_string(timeout.count())});
}

Result<bool> receive_confirmation(Connection& connection, const Confirm& confirm, Deadline deadline) {
    auto marker = connection.receive(deadline);
    if (!marker) return std::move(marker).error();
    auto replicas = connection.receive(deadline);
    if (!replicas) return std::move(replicas).error();
    return !marker->is_error() && replicas->kind == Reply::Kind::integer && replicas->integer >= confirm.replicas;
}

void mark_unconfirmed(std::span<const std::size_t> rows, std::span<Result<Reply>> out) {
    for (const std::size_t row : rows)
        if (out[row]) out[row]->unconfirmed = true;
}

std::unique_ptr<Router> make_line(std::shared_ptr<ServerTopology> servers, Confirm confirm) {
    if (servers->topology() == Topology::cluster) return make_cluster_line(std::move(servers), std::move(confirm));
    return std::make_unique<MasterRouter>(std::move(servers), std::move(confirm));
}

}  // namespace nebis::redis
