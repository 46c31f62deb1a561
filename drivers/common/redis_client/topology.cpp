// SPDX-License-Identifier: Apache-2.0
#include "redis_client/topology.hpp"

#include "redis_client/errors.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

namespace nebis::redis {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

/// The minimum time between two refreshes of a stale slot map.
constexpr milliseconds shortest_look{50};
constexpr milliseconds sentinel_poll_pause{250};

Error bad(std::string message, std::string hint) {
    return Error(ErrorKind::misconfigured, std::move(message), {}, std::move(hint)).with_code("redis-setting");
}

Error left_alone(const Address& address) {
    return Error(ErrorKind::unavailable, "a recent connection attempt to Redis failed", address.text(),
                 "check `address`, and that Redis is running and reachable")
        .with_code("redis-unreachable");
}

bool clean_prefix(const std::string& prefix) {
    return prefix.size() <= 64 && std::ranges::all_of(prefix, [](unsigned char c) {
               return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
                      std::string_view("._:-/").find(static_cast<char>(c)) != std::string_view::npos;
           });
}

}  // namespace

Result<std::shared_ptr<ServerTopology>> ServerTopology::make(const Options& options) {
    if (options.addresses.empty()) return bad("no Redis address is configured", "set `address`");
    if (!clean_prefix(options.key_prefix))
        return bad("the key prefix is not valid for Redis",
                   "`key-prefix` accepts up to 64 letters, digits, . _ : - and /; braces would change the hash tag");
    if (options.database < 0) return bad("the Redis database number is negative", "set `database` to 0 or more");
    if (options.database != 0 && options.topology == Topology::cluster)
        return bad("a Redis Cluster has only database 0", "remove `database`");
    if (options.topology == Topology::sentinel && options.master_name.empty())
        return bad("Sentinel requires the name of the master", "set `master-name`");
    if (options.connect_timeout <= milliseconds::zero())
        return bad("the Redis connect timeout must be greater than 0", "set `connect-timeout-millis`");

    std::shared_ptr<ServerTopology> made(new ServerTopology);
    for (const auto& text : options.addresses) {
        auto address = parse_address(text);
        if (!address) return std::move(address).error();
        if (address->is_path() && options.topology != Topology::single)
            return bad("Sentinel and Cluster do not support Unix sockets", "write host:port in `address`");
        made->addresses_.push_back(*std::move(address));
    }
    made->topology_ = options.topology;
    made->master_name_ = options.master_name;
    made->connect_timeout_ = options.connect_timeout;
    made->opening_.credentials = options.credentials;
    made->opening_.database = options.database;
    made->opening_.transport = options.transport;
    if (!options.transport) {
        auto sockets = socket_transport(options.tls);
        if (!sockets) return std::move(sockets).error();
        made->opening_.transport = *std::move(sockets);
    }
    made->sentinel_opening_ = made->opening_;
    made->sentinel_opening_.sentinel = true;
    made->sentinel_opening_.credentials = options.sentinel_credentials;
    made->sentinel_opening_.database = 0;
    return made;
}

Result<std::unique_ptr<Connection>> ServerTopology::open(const Address& address, const Opening& how,
                                                         Deadline deadline) {
    const auto now = Clock::now();
    if (!backoff_.may_try(address, now)) return left_alone(address);
    const Deadline until = std::min(deadline, now + connect_timeout_);
    Opening attempt = how;
    attempt.set_name = !may_be_proxy_;
    bool closed_at_login = false;
    auto made = Connection::open(address, attempt, until, &closed_at_login);
    // A proxy such as twemproxy closes the connection on CLIENT SETNAME. The name is optional, so stop sending it.
    if (closed_at_login && attempt.set_name) {
        may_be_proxy_ = true;
        attempt.set_name = false;
        made = Connection::open(address, attempt, until);
    }
    if (made)
        backoff_.succeeded(address);
    else if (now < deadline)  // a deadline that had already passed says nothing about the server
        backoff_.failed(address, Clock::now());
    return made;
}

Result<std::unique_ptr<Connection>> ServerTopology::connect(const Address& address, Deadline deadline) {
    return open(address, opening_, deadline);
}

Result<std::unique_ptr<Connection>> ServerTopology::first_that_answers(const std::vector<Address>& addresses,
                                                                       Deadline deadline) {
    std::optional<Error> last;
    for (const Address& address : addresses) {
        auto made = connect(address, deadline);
        if (made) return made;
        last = std::move(made).error();
    }
    return *std::move(last);
}

Result<std::unique_ptr<Connection>> ServerTopology::connect_master(Deadline deadline) {
    if (topology_ == Topology::sentinel) {
        std::optional<Address> known;
        {
            const std::lock_guard lock(mutex_);
            known = master_;
        }
        if (known) {
            auto made = connect_if_master(*known, deadline);
            if (made) return made;
        }
        return ask_sentinels(deadline);
    }
    if (topology_ == Topology::cluster) {
        std::vector<Address> nodes;
        {
            const std::lock_guard lock(mutex_);
            if (slots_) nodes = slots_->nodes();
        }
        nodes.insert(nodes.end(), addresses_.begin(), addresses_.end());
        return first_that_answers(nodes, deadline);
    }
    return first_that_answers(addresses_, deadline);
}

void ServerTopology::doubt_master() {
    const std::lock_guard lock(mutex_);
    master_.reset();
}

// ---- Sentinel

bool ServerTopology::is_replaced(const Address& address) {
    if (topology_ != Topology::sentinel) return false;
    const std::lock_guard lock(mutex_);
    return elected_ && elected_->master != address;
}

void ServerTopology::poll_sentinels(const std::stop_token& stop) {
    std::map<Address, Votes> votes;
    for (const Address& sentinel : addresses_) {
        if (stop.stop_requested()) return;
        const auto named = named_by(sentinel, polled_[sentinel], Clock::now() + connect_timeout_);
        if (!named) continue;
        Votes& of = votes[named->master];
        of = {std::max(of.epoch, named->epoch), of.count + 1};
        const std::lock_guard lock(mutex_);
        // A Sentinel that was cut off names the old master with an old epoch. Epochs restart when the Sentinels are set
        // up again, so a unanimous vote counts whatever its epoch.
        const bool current = of.epoch > elected_->epoch || of.count == addresses_.size() ||
                             (of.epoch == elected_->epoch && of.count > addresses_.size() / 2);
        if (!current) continue;
        if (elected_->master != named->master) master_ = named->master;
        elected_ = Named{named->master, of.epoch};
    }
}

Result<ServerTopology::Named> ServerTopology::named_by(const Address& sentinel, std::unique_ptr<Connection>& connection,
                                                       Deadline deadline) {
    if (!connection || !connection->usable()) {
        connection.reset();
        auto opened = open(sentinel, sentinel_opening_, deadline);
        if (!opened) return std::move(opened).error();
        connection = *std::move(opened);
    }
    Commands ask;
    ask.add({"SENTINEL", "get-master-addr-by-name", master_name_});
    ask.add({"SENTINEL", "MASTER", master_name_});
    const Deadline until = std::min(deadline, Clock::now() + connect_timeout_);
    if (auto sent = connection->send(ask, until); !sent) return std::move(sent).error();
    auto address = connection->receive(until);
    if (!address) return std::move(address).error();
    auto about = connection->receive(until);
    if (!about) return std::move(about).error();
    if (address->is_error()) return error_of(*address, "querying a Sentinel");
    if (address->kind == Reply::Kind::nil)
        return Error(ErrorKind::misconfigured, "a Sentinel does not know this master", sentinel.text(),
                     "check `master-name`")
            .with_code("redis-master-name");
    if (address->elements.size() != 2)
        return Error(ErrorKind::corrupt, "the reply from a Sentinel cannot be parsed", sentinel.text(),
                     "check that `address` names Sentinels")
            .with_code("redis-protocol");
    auto master = make_address(address->elements[0].text, address->elements[1].text);
    if (!master) return std::move(master).error();
    Named named{*std::move(master)};
    for (std::size_t i = 0; i + 1 < about->elements.size(); i += 2) {
        if (about->elements[i].text != "config-epoch") continue;
        const std::string& digits = about->elements[i + 1].text;
        std::from_chars(digits.data(), digits.data() + digits.size(), named.epoch);
    }
    return named;
}

/// Asks all Sentinels and tries the masters with the highest configuration epoch, most votes first. A Sentinel that was
/// cut off still reports the old master, which may still act as one.
Result<std::unique_ptr<Connection>> ServerTopology::ask_sentinels(Deadline deadline) {
    std::map<Address, Votes> votes;
    std::optional<Error> last;
    for (std::size_t i = 0; i < addresses_.size(); ++i) {
        const auto now = Clock::now();
        if (now >= deadline) break;
        // A Sentinel that does not respond must leave time for the others and for the master.
        const auto share = (deadline - now) / static_cast<int>(addresses_.size() - i + 1);
        std::unique_ptr<Connection> sentinel;
        auto named = named_by(addresses_[i], sentinel, now + share);
        if (!named) {
            last = std::move(named).error();
            continue;
        }
        Votes& of = votes[named->master];
        of.epoch = std::max(of.epoch, named->epoch);
        ++of.count;
    }
    std::vector<std::pair<Address, Votes>> named(votes.begin(), votes.end());
    std::ranges::stable_sort(named, [](const auto& a, const auto& b) { return a.second > b.second; });
    for (const auto& one : named) {
        if (one.second.epoch < named.front().second.epoch) break;  // replaced, even if its successor is unavailable
        auto made = connect_if_master(one.first, deadline);
        if (made) {
            const std::lock_guard lock(mutex_);
            master_ = one.first;
            elected_ = Named{one.first, one.second.epoch};
            if (!poller_)
                poller_.emplace(sentinel_poll_pause, [this](const std::stop_token& stop) { poll_sentinels(stop); });
            return made;
        }
        last = std::move(made).error();
    }
    if (!last) return took_too_long("querying the Sentinels");
    if (last->kind() != ErrorKind::maybe_applied) return *std::move(last);
    return Error(ErrorKind::unavailable, last->message(), last->detail(), last->hint()).with_code(last->code());
}

Result<std::unique_ptr<Connection>> ServerTopology::connect_if_master(const Address& address, Deadline deadline) {
    auto made = connect(address, deadline);
    if (!made) return made;
    Commands ask;
    ask.add({"ROLE"});
    auto role = (*made)->ask(ask, std::min(deadline, Clock::now() + connect_timeout_));
    if (!role) return Error(ErrorKind::unavailable, role.error().message(), role.error().detail(), role.error().hint());
    if (role->is_error()) return error_of(*role, "querying the server's role");
    if (role->kind == Reply::Kind::array && !role->elements.empty() && role->elements[0].text == "master") return made;
    return Error(ErrorKind::unavailable, "the server that the Sentinels report as master is not a master yet",
                 address.text(), "retry when the failover has finished")
        .with_code("redis-failover");
}

// ---- Cluster

Result<std::shared_ptr<const SlotMap>> ServerTopology::slots(Deadline deadline) {
    {
        const std::lock_guard lock(mutex_);
        const bool just_read = Clock::now() < slots_read_ + shortest_look;
        if (slots_ && (!slots_doubted_ || just_read)) return slots_;
    }
    std::vector<Address> nodes;
    std::shared_ptr<const SlotMap> before;
    {
        const std::lock_guard lock(mutex_);
        before = slots_;
    }
    if (before) nodes = before->nodes();
    nodes.insert(nodes.end(), addresses_.begin(), addresses_.end());
    std::optional<Error> last;
    Commands ask;
    ask.add({"CLUSTER", "SLOTS"});
    for (const Address& node : nodes) {
        auto connection = connect(node, deadline);
        if (!connection) {
            last = std::move(connection).error();
            continue;
        }
        auto reply = (*connection)->ask(ask, std::min(deadline, Clock::now() + connect_timeout_));
        if (!reply) {
            last = std::move(reply).error();
            continue;
        }
        if (reply->is_error()) {
            last = error_of(*reply, "querying the slots");
            if (reply->text.find("cluster support disabled") != std::string::npos)
                last = bad("this Redis does not run in cluster mode", "remove `topology: cluster`");
            continue;
        }
        auto map = SlotMap::from(*reply, node);
        if (!map || map->nodes().empty()) {
            last = Error(ErrorKind::unavailable, "this node of the Redis Cluster reports no slots", node.text(),
                         "assign every slot to a node; see CLUSTER INFO")
                       .with_code("redis-clusterdown");
            continue;
        }
        const std::lock_guard lock(mutex_);
        slots_ = std::make_shared<const SlotMap>(*std::move(map));
        slots_doubted_ = false;
        slots_read_ = Clock::now();
        return slots_;
    }
    if (before) return before;  // use the stale map: a node that recovers will redirect calls
    if (last->kind() == ErrorKind::maybe_applied)
        return Error(ErrorKind::unavailable, last->message(), last->detail(), last->hint()).with_code(last->code());
    return *std::move(last);
}

void ServerTopology::doubt_slots() {
    const std::lock_guard lock(mutex_);
    slots_doubted_ = true;
}

void ServerTopology::slot_moved(std::uint16_t slot, const Address& owner) {
    const std::lock_guard lock(mutex_);
    slots_doubted_ = true;  // slots usually move in groups
    if (!slots_) return;
    SlotMap next = *slots_;
    next.set(slot, owner);
    slots_ = std::make_shared<const SlotMap>(std::move(next));
}

}  // namespace nebis::redis
