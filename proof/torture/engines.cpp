// SPDX-License-Identifier: Apache-2.0
#include "engines.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <string_view>
#include <thread>

namespace nebis::torture {
namespace {

void sleep_up_to(int most_millis, std::mt19937_64& chance) {
    std::this_thread::sleep_for(std::chrono::milliseconds(std::uniform_int_distribution<int>(0, most_millis)(chance)));
}

/// One member of a group; a single server is all of its own.
void restart_one(nebis::test::Server& servers, std::mt19937_64& chance) {
    const auto members = servers.members();
    const auto& member = members[std::uniform_int_distribution<std::size_t>(0, members.size() - 1)(chance)];
    servers.kill(member);
    sleep_up_to(1'000, chance);
    servers.start(member);
}

/// While it lives, servers that are started keep their data in that folder.
class DataIn {
public:
    explicit DataIn(const std::string& folder) {
        if (const char* const said = std::getenv("TMPDIR")) before_ = said;
        ::setenv("TMPDIR", folder.c_str(), 1);
    }
    ~DataIn() { before_ ? ::setenv("TMPDIR", before_->c_str(), 1) : ::unsetenv("TMPDIR"); }
    DataIn(const DataIn&) = delete;
    DataIn& operator=(const DataIn&) = delete;

private:
    std::optional<std::string> before_;
};

void pause_all(nebis::test::Server& servers) {
    for (const auto& member : servers.members()) servers.pause(member);
}
void resume_all(nebis::test::Server& servers) {
    for (const auto& member : servers.members()) servers.resume(member);
}

}  // namespace

Engines::Engines(const std::string& store, const std::string& gate, const std::filesystem::path& folder,
                 const EnginesOptions& options)
    : store_(store), documents_(document_store(store)), where_((folder / "orders.db").string()) {
    if (options.islands) {
        if (store_ == "sqlite") throw std::invalid_argument("nobody can be cut off from a file of SQLite");
        islands_.emplace(2);
    }
    if (options.small_disk) {
        // MariaDB's log alone takes a quarter of a GiB.
        disk_.emplace(store_ == "mysql" ? "384m" : store_ == "postgres" ? "256m" : "64m");
        if (!disk_->mounted()) throw std::runtime_error("a small disk needs the right to mount: run this as root");
        where_ = disk_->folder() + "/orders.db";
    }
    open_store();
    open_gate(gate);
}

void Engines::open_store() {
    arguments_ = {"--store", store_, "--db", where_};
    if (store_ == "sqlite") return;
    {
        std::optional<DataIn> there;
        if (disk_) there.emplace(disk_->folder());
        database_.emplace(documents_ ? documents_->server_kind : store_ == "mysql" ? "mariadb" : store_);
    }
    where_ = database_->address();
    troubles_.push_back({"database killed", [this](auto& chance) { restart_one(*database_, chance); }});
    if (documents_) {
        where_ = documents_->url(*database_);
        arguments_ = {"--records", store_ + "=" + where_};
    } else if (store_ == "redis") {
        arguments_ = {"--records", where_};
        troubles_.push_back({"database flushed", [this](auto&) { shop::redis_says(database_->port(), "FLUSHALL"); }});
    } else {
        arguments_.back() = where_;
    }
}

void Engines::open_gate(const std::string& gate) {
    if (gate == "local") return;
    if (gate.starts_with("etcd") || gate.starts_with("zookeeper")) {
        const std::string kind = gate.substr(0, gate.find('-'));
        locks_.emplace(gate);
        std::string where = kind;
        for (const auto& member : locks_->members())
            where.append(where == kind ? "=" : ",").append(locks_->address(member));
        arguments_.insert(arguments_.end(), {"--locks", where});
        troubles_.push_back({kind + " killed", [this](auto& chance) { restart_one(*locks_, chance); }});
        troubles_.push_back({kind + " hangs", [this](auto& chance) {
                                 pause_all(*locks_);
                                 sleep_up_to(2'000, chance);
                                 resume_all(*locks_);
                             }});
        return;
    }
    const std::string topology = gate == "redis" ? "single" : gate.substr(gate.find('-') + 1);
    redis_.emplace(topology);
    const auto more = redis_->arguments();
    arguments_.insert(arguments_.end(), more.begin(), more.end());
    troubles_.push_back({"redis killed", [this](auto& chance) { redis_->kill(chance); }});
    troubles_.push_back({"redis flushed", [this](auto&) { redis_->flush(); }});
    if (redis_->can_fail_over())
        troubles_.push_back({"redis failed over", [this](auto& chance) { redis_->fail_over(chance); }});
}

std::vector<std::string> Engines::settings() const {
    const std::string source = "datasources.primary.";
    std::vector<std::string> all = {source + "driver=" + store_, source + "create-schema=true"};
    if (store_ == "sqlite")
        all.push_back(source + "path=" + where_);
    else if (documents_)
        all.push_back(source + "url=" + where_);
    else
        all.insert(all.end(), {source + "address=" + where_, source + "username=app", source + "password=app-secret"});
    if (redis_)
        all.insert(all.end(), {"lock.driver=redis", "lock.username=nebis-lock", "lock.password=lock-secret",
                               "lock.address=127.0.0.1:" + std::to_string(redis_->ports().at(0))});
    return all;
}

std::unique_ptr<Witness> Engines::witness(bool with_orders) const {
    if (documents_) return documents_->witness(*database_);
    if (store_ == "redis") return redis_witness(database_->pid());
    if (store_ == "sqlite") return sqlite_witness(where_, with_orders);
    return store_ == "mysql" ? mysql_witness(where_) : postgres_witness(where_, with_orders);
}

std::vector<std::uint16_t> Engines::ports() const {
    std::vector<std::uint16_t> all = redis_ ? redis_->ports() : std::vector<std::uint16_t>{};
    if (database_)
        for (const auto& member : database_->members()) all.push_back(database_->port(member));
    if (locks_)
        for (const auto& member : locks_->members()) all.push_back(locks_->port(member));
    return all;
}

std::int64_t Engines::endless_locks() const {
    std::int64_t endless = 0;
    for (const std::uint16_t port : redis_ ? redis_->ports() : std::vector<std::uint16_t>{}) {
        // "db0:keys=7,expires=7,avg_ttl=900"; a Sentinel has none.
        const std::string said = shop::redis_says(port, "INFO keyspace");
        long long keys = 0, ending = 0;
        const auto at = said.find("db0:");
        if (at != std::string::npos &&
            std::sscanf(said.c_str() + at, "db0:keys=%lld,expires=%lld", &keys, &ending) == 2)
            endless += keys - ending;
    }
    return endless;
}

void Engines::fill_disk() const {
    std::ofstream ballast(disk_->folder() + "/ballast", std::ios::binary);
    const std::string page(4'096, '~');
    while (ballast.write(page.data(), static_cast<std::streamsize>(page.size())).flush()) {}
}

void Engines::free_disk() {
    std::filesystem::remove(disk_->folder() + "/ballast");
    if (!database_) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(200));  // whoever is about to end has ended
    try {
        database_->start();
    } catch (const nebis::test::ServerError& error) {
        if (std::string_view(error.what()).find("runs already") == std::string_view::npos) throw;
    }
    // MySQL looks for room again only after 60 s: so long the fault lasts.
    if (store_ == "mysql" && std::getenv("NEBIS_MYSQLD") != nullptr) await_mysql_commit(where_);
}

void Engines::pause() {
    if (redis_) redis_->pause();
    if (locks_) pause_all(*locks_);
    if (database_) pause_all(*database_);
}

void Engines::resume() {
    if (database_) resume_all(*database_);
    if (locks_) resume_all(*locks_);
    if (redis_) redis_->resume();
}

}  // namespace nebis::torture
