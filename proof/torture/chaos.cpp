// SPDX-License-Identifier: Apache-2.0
#include "chaos.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fstream>
#include <numeric>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

namespace nebis::torture {
namespace {

using namespace std::chrono_literals;

const std::vector<Point> points = {{"before-begin", 30},  {"after-begin", 30}, {"in-handler", 20},
                                   {"before-finish", 30}, {"finish-sent", 30}, {"after-finish", 30},
                                   {"in-recovery", 1},    {"in-cleanup", 2}};

/// Only whoever finds what the other one left behind can die recovering it; and only orders are packed.
std::vector<Point> points_for(const ChaosOptions& options, const Engines& engines) {
    std::vector<Point> chosen = points;
    if (!engines.has_orders()) std::erase_if(chosen, [](const Point& point) { return point.name == "in-handler"; });
    if (options.veteran) std::erase_if(chosen, [](const Point& point) { return point.name == "in-recovery"; });
    return chosen;
}

/// While it lives, another process gets no more of something than that.
class Bound {
public:
    Bound(pid_t process, __rlimit_resource what, rlim_t most) : process_(process), what_(what) {
        rlimit bound{};
        if (::prlimit(process_, what_, nullptr, &before_) == 0) {
            bound = {most, before_.rlim_max};
            if (::prlimit(process_, what_, &bound, nullptr) == 0) return;
        }
        throw std::system_error(errno, std::generic_category(), "prlimit");
    }
    ~Bound() { ::prlimit(process_, what_, &before_, nullptr); }
    Bound(const Bound&) = delete;
    Bound& operator=(const Bound&) = delete;

private:
    pid_t process_;
    __rlimit_resource what_;
    rlimit before_{};
};

/// In bytes.
std::size_t address_space(pid_t process) {
    std::size_t pages = 0;
    std::ifstream("/proc/" + std::to_string(process) + "/statm") >> pages;
    return pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

Chaos::Chaos(ChaosOptions options, Engines& engines, shop::TemporaryFolder& folder, HttpTarget& target)
    : options_(std::move(options)),
      engines_(engines),
      services_(options_.services, engines, folder, target),
      chance_(options_.seed),
      blows_(blows(options_)),
      all_points_(points_for(options_, engines)),
      points_(all_points_) {}

std::vector<Chaos::Blow> Chaos::blows(const ChaosOptions& options) {
    switch (options.about) {
        case About::all: break;
        case About::stand_still: return {&Chaos::stand_still};
        case About::full_disk: return {&Chaos::fill_disk, &Chaos::fill_disk, &Chaos::fill_disk, &Chaos::kill_at_random};
        case About::starved: return {&Chaos::starve_of_descriptors, &Chaos::starve_of_threads};
        case About::partition: return {&Chaos::cut_off};
        case About::gateway:
            return {&Chaos::kill_at_random,
                    &Chaos::kill_at_random,
                    &Chaos::kill_at_random,
                    &Chaos::kill_at_random,
                    &Chaos::kill_both,
                    &Chaos::stop_beyond_lease,
                    &Chaos::stop_beyond_lease,
                    &Chaos::reload,
                    &Chaos::reload,
                    &Chaos::reload};
        case About::clocks:
            return {&Chaos::set_clock, &Chaos::set_clock, &Chaos::set_clock, &Chaos::set_clock, &Chaos::kill_at_random};
    }
    if (options.veteran)
        return {&Chaos::kill_at_random, &Chaos::kill_at_point, &Chaos::kill_at_point, &Chaos::stop_beyond_lease};
    return {&Chaos::kill_at_random,    &Chaos::kill_at_random, &Chaos::kill_at_random, &Chaos::kill_at_point,
            &Chaos::kill_at_point,     &Chaos::kill_at_point,  &Chaos::kill_at_point,  &Chaos::kill_at_point,
            &Chaos::stop_beyond_lease, &Chaos::kill_both};
}

std::chrono::milliseconds Chaos::a_while(int least, int most) {
    return std::chrono::milliseconds(std::uniform_int_distribution<int>(least, most)(chance_));
}

std::chrono::milliseconds Chaos::beyond_lease() {
    const auto millis = static_cast<int>(lease().count());
    return a_while(millis, 2 * millis);
}

void Chaos::start(int instance, const std::string& die_at) {
    if (const int again = services_.start(instance, claim_, die_at); again > 0) tally_["start again"] += again;
}

void Chaos::stop(int instance) {
    auto& child = services_.instance(instance);
    child.stop(30s);
    if (const auto complaint = child.complaint(); !complaint.empty())
        throw std::runtime_error("an instance that was asked to stop " + complaint);
}

void Chaos::stop_both() {
    for (const int instance : {0, 1}) stop(instance);
}

void Chaos::deploy(int instance, const Release& release) {
    if (std::exchange(services_.release(instance), release) == release || services_.instance(instance).pid() < 0)
        return;
    ++tally_["deploy"];
    const proof::Micros from = now_micros();
    stop(instance);
    start(instance, {});
    fault_since(from);
}

void Chaos::migrate(const std::string& log) {
    ++tally_["migrate"];
    std::vector<std::string> command = {shop::beside_me("nebis"), "migrate", "up", "--config", services_.config_file()};
    for (const auto& setting : engines_.settings()) command.insert(command.end(), {"--set", setting});
    shop::Child migration(command, log);
    if (!migration.ended(2min) || !migration.complaint().empty())
        throw std::runtime_error("nebis migrate up failed; see " + log);
}

void Chaos::restart_all(const std::string& claim) {
    claim_ = claim;
    const proof::Micros from = now_micros();
    stop_both();
    start(0, {});
    start(1, {});
    fault_since(from);
}

void Chaos::end() {
    stop_both();
    services_.end();
}

/// Nobody but us may end an instance: one that did so by itself found a fault (or a sanitizer did).
shop::Child& Chaos::living(int instance) {
    auto& child = services_.instance(instance);
    if (child.ended(0ms))
        throw std::runtime_error("instance " + std::to_string(instance) + " " + child.complaint() + " by itself");
    return child;
}

/// What was under way when it struck shows up to a lease, a recovery and a start later.
void Chaos::fault_since(proof::Micros from) {
    faults_.push_back({from, now_micros() + std::chrono::microseconds(lease() + 2s).count()});
}

void Chaos::cycle() {
    int instance = std::uniform_int_distribution<int>(0, 1)(chance_);
    const Blow blow = blows_.draw(chance_);
    if (options_.veteran && blow != &Chaos::stop_beyond_lease) instance = 1;
    const proof::Micros from = now_micros();
    (this->*blow)(instance);
    if (blow != &Chaos::reload) fault_since(from);  // a reload is no excuse for an UNKNOWN or stuck record
}

std::string Chaos::missed() const {
    std::string names;
    for (const Point& point : all_points_)
        if (!tally_.contains(point.name)) names += " " + point.name;
    return names;
}

void Chaos::strike_engines(int cycle) {
    const auto& troubles = engines_.troubles();
    const auto turn = static_cast<std::size_t>(cycle % 10);
    if (turn % 2 == 0 || turn / 2 >= troubles.size()) return;
    const auto& [name, strike] = troubles[turn / 2];
    const proof::Micros from = now_micros();
    strike(chance_);
    ++tally_[name];
    fault_since(from);
}

void Chaos::kill_at_random(int instance) {
    ++tally_["kill"];
    std::this_thread::sleep_for(a_while(10, 500));
    living(instance).kill();
    std::this_thread::sleep_for(a_while(0, 300));
    start(instance, {});
}

void Chaos::kill_at_point(int instance) {
    const Point point = points_.draw(chance_);
    const int pass = std::uniform_int_distribution<int>(1, point.most)(chance_);
    auto& child = living(instance);
    // It is replaced by one that is going to die at that point.
    child.kill();
    start(instance, point.name + ":" + std::to_string(pass));
    const bool died = point.name == "in-recovery" ? dies_recovering(instance) : child.ended(lease() + 3s);
    if (!died) {  // in the first seconds of a run nothing is old enough to be cleaned up
        ++tally_["kill"];
        child.kill();
        points_.put_back(point);
    } else if (child.was_killed()) {
        ++tally_[point.name];
    } else {
        throw std::runtime_error("instance " + std::to_string(instance) + " " + child.complaint() + " by itself");
    }
    start(instance, {});
}

/// Only the dead leave something to recover, and whoever lives on finds it first: so the other one dies until this one
/// has found what it left.
bool Chaos::dies_recovering(int instance) {
    const int other = 1 - instance;
    for (int deaths = 0; deaths < 6; ++deaths) {
        living(other).kill();
        const bool died = services_.instance(instance).ended(2 * lease() + 500ms);
        start(other, {});
        if (died) return true;
        std::this_thread::sleep_for(a_while(100, 400));
    }
    return false;
}

void Chaos::kill_both(int) {
    ++tally_["kill-both"];
    std::this_thread::sleep_for(a_while(10, 300));
    living(0).kill();
    living(1).kill();
    start(0, {});
    start(1, {});
}

void Chaos::stop_beyond_lease(int instance) {
    ++tally_["stop"];
    auto& child = living(instance);
    std::this_thread::sleep_for(a_while(10, 200));
    child.signal(SIGSTOP);
    std::this_thread::sleep_for(beyond_lease());
    child.signal(SIGCONT);
    std::this_thread::sleep_for(a_while(50, 300));  // it learns what it missed
}

void Chaos::reload(int instance) {
    ++tally_["reload"];
    for (int signals = 0; signals < 3; ++signals) {
        std::this_thread::sleep_for(a_while(10, 200));
        (void)living(instance);
        services_.reload(instance);
    }
}

/// As a machine that is moved or snapshotted: the instances and all servers, for nobody does time go by.
void Chaos::stand_still(int) {
    ++tally_["stand still"];
    std::this_thread::sleep_for(a_while(200, 500));
    for (const int instance : {0, 1}) living(instance).signal(SIGSTOP);
    engines_.pause();
    std::this_thread::sleep_for(std::max<std::chrono::milliseconds>(options_.still, beyond_lease()));
    engines_.resume();
    for (const int instance : {0, 1}) living(instance).signal(SIGCONT);
    std::this_thread::sleep_for(a_while(200, 500));
}

/// Every other time an instance dies while nobody can write.
void Chaos::fill_disk(int instance) {
    std::this_thread::sleep_for(a_while(50, 500));
    engines_.fill_disk();
    std::this_thread::sleep_for(a_while(300, 2'000));
    const bool dies = ++tally_["disk full"] % 2 == 0;
    if (dies) living(instance).kill();
    engines_.free_disk();
    if (dies) start(instance, {});
    std::this_thread::sleep_for(a_while(300, 1'000));
}

/// Its bank, its clients and what stands in front stay in reach, and others take over what it holds before it hears of
/// them.
void Chaos::cut_off(int instance) {
    ++tally_["cut off"];
    std::this_thread::sleep_for(a_while(200, 500));
    (void)living(instance);
    engines_.cut_off(instance);
    std::this_thread::sleep_for(lease() + beyond_lease());
    engines_.reconnect(instance);
    std::this_thread::sleep_for(a_while(500, 1'500));
}

/// By up to two days, either way.
void Chaos::set_clock(int instance) {
    std::this_thread::sleep_for(a_while(50, 300));
    (void)living(instance);
    const std::int64_t seconds = std::uniform_int_distribution<int>(-48, 48)(chance_) * 3'600;
    services_.clock(instance, (seconds < 0 ? "-" : "+") + std::to_string(std::abs(seconds)));
    ++tally_[seconds < 0 ? "clock back" : "clock ahead"];
    std::this_thread::sleep_for(a_while(300, 1'000));
    if (std::abs(services_.dated_beside(instance) - seconds) > 60)
        throw std::runtime_error("instance " + std::to_string(instance) + " doesn't go by the clock that was set");
}

void Chaos::starve_of_descriptors(int instance) {
    ++tally_["no descriptors"];
    std::this_thread::sleep_for(a_while(50, 500));
    const pid_t process = living(instance).pid();
    {
        const Bound bound(process, RLIMIT_NOFILE, 3);  // those that are open stay open
        std::this_thread::sleep_for(a_while(300, 2'000));
    }
    std::this_thread::sleep_for(a_while(300, 1'000));
}

/// Threads are made as they are needed, so it must be a young one; their stacks no longer fit into its address space.
void Chaos::starve_of_threads(int instance) {
    ++tally_["no threads"];
    living(instance).kill();
    start(instance, {});
    const pid_t process = living(instance).pid();
    {
        const Bound bound(process, RLIMIT_AS, address_space(process) + (std::size_t{4} << 20));
        std::this_thread::sleep_for(a_while(300, 2'000));
    }
    std::this_thread::sleep_for(a_while(300, 1'000));
}

}  // namespace nebis::torture
