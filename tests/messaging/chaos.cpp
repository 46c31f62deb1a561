// SPDX-License-Identifier: Apache-2.0
// Each message is published one to three times. Two consumer processes are killed and paused at random, and the broker
// is killed once. One group appends to a file and another inserts rows in `atomic` mode; both are counted at the end.
#include "messaging/fixture.hpp"
#include "nebis/sqlite.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <future>
#include <iostream>
#include <random>
#include <set>

namespace nebis::test {
namespace {

using messaging::Consumer;
using messaging::Message;
using std::chrono::milliseconds;
using Counts = std::map<std::string, int>;

constexpr milliseconds chaos_lease{2000};

/// The two groups' consumers of one process.
struct ChaosService {
    ChaosService(const std::string& folder, const std::string& topic, milliseconds work)
        : ledger(folder + "/ledger"),
          engine(open_engine(folder + "/nebis.yaml", {"brokers.test.retry.max-attempts=50"})),
          database(sqlite::Database::open(engine).value()),
          appending(subscribe(engine, {topic, topic + "-file"}, {.operation = "append", .lease = chaos_lease},
                              [this, work](const Message& message) {
                                  append(message.text("/order").value() + "\n");
                                  std::this_thread::sleep_for(work);
                              })
                        .value()),
          inserting(subscribe(engine, {topic, topic + "-rows"}, {.operation = "insert", .lease = chaos_lease},
                              sqlite::atomic(database,
                                             [](const Message& message, sqlite3* transaction) {
                                                 sql(transaction, "INSERT INTO points VALUES ('" +
                                                                      message.text("/order").value() + "')");
                                             }))
                        .value()) {}

    void append(const std::string& line) const {
        const int file = ::open(ledger.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
        const bool written = ::write(file, line.data(), line.size()) == static_cast<ssize_t>(line.size());
        ::close(file);
        if (!written) throw std::runtime_error("cannot append to " + ledger);
    }
    static void sql(sqlite3* connection, const std::string& text, Counts* rows = nullptr) {
        const auto count = [](void* counts, int, char** values, char**) {
            ++(*static_cast<Counts*>(counts))[values[0]];
            return 0;
        };
        if (sqlite3_exec(connection, text.c_str(), count, rows, nullptr) != SQLITE_OK)
            throw std::runtime_error(sqlite3_errmsg(connection));
    }
    Counts lines() const {
        Counts counts;
        std::ifstream in(ledger);
        for (std::string line; std::getline(in, line);) ++counts[line];
        return counts;
    }
    Counts rows() const {
        Counts counts;
        sql(database.borrow(Deadline::max()).value().get(), "SELECT id FROM points", &counts);
        return counts;
    }
    /// The ids of the messages whose record is UNKNOWN now. A message's id is its key, which ends the trace id.
    Counts unknown(const std::string& operation) const {
        Counts trace_ids, ids;
        sql(database.borrow(Deadline::max()).value().get(),
            "SELECT trace_id FROM idempotent_record WHERE status = 4 AND biz_type = '" + operation + "'", &trace_ids);
        for (const auto& [trace_id, count] : trace_ids) ids[trace_id.substr(trace_id.rfind('|') + 1)] = count;
        return ids;
    }

    std::string ledger;
    Engine engine;
    sqlite::Database database;
    Consumer appending;
    Consumer inserting;
};

class ChaosProcess {
public:
    ChaosProcess(std::string folder, std::string topic) : folder_(std::move(folder)), topic_(std::move(topic)) {
        start();
    }
    ~ChaosProcess() { end(SIGKILL); }

    void start() {
        pid_ = ::fork();
        if (pid_ < 0) throw std::runtime_error("cannot fork");
        if (pid_ > 0) return;
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        ::execl("/proc/self/exe", "consumer", "--chaos-consumer", folder_.c_str(), topic_.c_str(), nullptr);
        ::_exit(127);
    }
    void pause(milliseconds time) const {
        ::kill(pid_, SIGSTOP);
        std::this_thread::sleep_for(time);
        ::kill(pid_, SIGCONT);
    }
    /// Returns false if the process crashed or failed by itself.
    bool end(int signal) {
        if (pid_ <= 0) return true;
        int status = 0;
        ::kill(pid_, signal);
        ::waitpid(std::exchange(pid_, -1), &status, 0);
        return WIFSIGNALED(status) ? WTERMSIG(status) == signal : WEXITSTATUS(status) == 0;
    }

private:
    std::string folder_;
    std::string topic_;
    pid_t pid_ = -1;
};

std::vector<Message> chaos_messages(int count, std::mt19937& random) {
    std::vector<std::pair<int, int>> places;  // a copy follows its original closely, or at any distance
    for (int i = 0; i < count; ++i)
        for (auto copy = random() % 3 + 1; copy > 0; --copy)
            places.emplace_back(i + static_cast<int>(random() % (copy == 3 ? 2000 : 20)), i);
    std::sort(places.begin(), places.end());
    std::vector<Message> messages;
    messages.reserve(places.size());
    for (const auto& place : places) messages.push_back(points("o" + std::to_string(place.second)));
    return messages;
}

/// The records of the appending group that were UNKNOWN. Its handler's first act is to append to the ledger. The other
/// group is `atomic`, where a redelivery runs an UNKNOWN record again.
struct UnknownMessages {
    /// Call it before settling, which lets the handlers run again.
    void add_current(const ChaosService& service) {
        const Counts ids = service.unknown("append");
        const Counts lines = service.lines();
        for (const auto& [id, count] : ids) {
            if (unknown.insert(id).second && !lines.contains(id)) ++never_started;
        }
    }

    std::set<std::string> unknown;
    std::size_t never_started = 0;
};

/// Does what an operator does with unknown outcomes: looks in the ledger, settles, and sends the messages again.
std::size_t settle_from_ledger(const ChaosService& service, UnknownMessages& blocked) {
    const auto messages = parked(service.appending);
    blocked.add_current(service);
    const Counts lines = service.lines();
    std::size_t settled = 0;
    for (const Message& message : messages) {
        const bool happened = lines.contains(message.text("/order").value());
        const auto outcome = happened ? Resolution::Kind::happened : Resolution::Kind::did_not_happen;
        settled += service.appending.settle(message, outcome, "checked the ledger").value() ? 1 : 0;
    }
    service.appending.resend_parked().value();
    return settled;
}

}  // namespace

int run_chaos_consumer(const std::string& folder, const std::string& topic) {
    // Opening fails while the other process is paused inside a transaction.
    std::optional<ChaosService> service;
    eventually([&] {
        try {
            service.emplace(folder, topic, milliseconds(3));
        } catch (const IdempotentException& failure) {
            std::cerr << failure.what() << '\n';
        }
        return service.has_value();
    });
    if (!service) return 1;
    auto second = std::async(std::launch::async, [&] { return service->inserting.run(); });
    service->appending.run().value();
    second.get().value();
    return 0;
}

int run_chaos(int messages) {
    const char* const given = std::getenv("NEBIS_SEED");  // NOLINT(concurrency-mt-unsafe): no other thread runs yet
    const auto seed = given ? std::stoul(given) : std::random_device{}();
    std::cout << "seed " << seed << std::endl;
    std::mt19937 random(seed);
    const TemporaryFolder folder;
    const std::string topic = "chaos";
    const auto total = static_cast<std::size_t>(messages);
    write_configuration(folder, broker().settings());
    broker().create(topic, {topic + "-file", topic + "-rows"});
    const auto published = chaos_messages(messages, random);
    broker().publish(topic, published);
    const ChaosService service(folder.path(), topic, milliseconds(0));
    ChaosService::sql(service.database.borrow(Deadline::max()).value().get(), "CREATE TABLE points (id)");

    int kills = 0, pauses = 0, drains = 0, restarts = 0, crashes = 0;
    {
        std::array<ChaosProcess, 2> processes{{{folder.path(), topic}, {folder.path(), topic}}};
        std::size_t done = 0;
        // The next fault waits for progress, so that a slow machine sees as many as a quick one.
        const auto progress = [&](std::size_t step) {
            const std::size_t wanted = done + step;
            const auto reached = [&] {
                std::this_thread::sleep_for(milliseconds(100));
                return (done = service.lines().size()) >= wanted;
            };
            return eventually(reached, std::chrono::seconds(60));
        };
        while (progress(1 + random() % (total / 25 + 1)) && done < total * 8 / 10) {
            ChaosProcess& process = processes.at(random() % 2);
            const auto fault = random() % 6;
            if (restarts == 0 && done > total * 4 / 10) {
                broker().restart();
                ++restarts;
            } else if (fault < 2) {
                process.pause(milliseconds(random() % static_cast<unsigned>(4 * chaos_lease.count())));
                ++pauses;
            } else {
                crashes += process.end(fault == 2 ? SIGTERM : SIGKILL) ? 0 : 1;
                process.start();
                ++(fault == 2 ? drains : kills);
            }
        }
        for (ChaosProcess& process : processes) crashes += process.end(SIGTERM) ? 0 : 1;
    }

    std::size_t settled = 0;
    UnknownMessages blocked;
    bool complete = false;
    {
        const Running appending(service.appending), inserting(service.inserting);
        const auto all_done = [&] {
            std::this_thread::sleep_for(milliseconds(500));
            if (broker().backlog({topic, topic + "-file"}) + broker().backlog({topic, topic + "-rows"}) > 0)
                return false;
            settled += settle_from_ledger(service, blocked);
            return service.lines().size() == total && service.rows().size() == total &&
                   parked(service.appending).empty();
        };
        complete = eventually(all_done, std::chrono::seconds(240));
    }
    blocked.add_current(service);
    std::size_t doubled = 0, lost = 0;
    for (const Counts& counts : {service.lines(), service.rows()}) {
        lost += total - counts.size();
        for (const auto& [id, count] : counts) doubled += count > 1 ? 1 : 0;
    }
    const std::size_t atomic_parked = parked(service.inserting).size();
    std::cout << "messages=" << total << " published=" << published.size() << " kills=" << kills << " pauses=" << pauses
              << " drains=" << drains << " broker-restarts=" << restarts << " crashes=" << crashes
              << " settled=" << settled << " atomic-parked=" << atomic_parked << " doubled=" << doubled
              << " lost=" << lost << " unknown=" << blocked.unknown.size() << " never_started=" << blocked.never_started
              << std::endl;
    // Each process runs one such handler at a time. A pause that outlasts the lease has the effect of a kill.
    const bool few_unknown = std::ssize(blocked.unknown) <= kills + pauses;
    return complete && few_unknown && restarts == 1 && crashes == 0 && atomic_parked + doubled + lost == 0 ? 0 : 1;
}

}  // namespace nebis::test
