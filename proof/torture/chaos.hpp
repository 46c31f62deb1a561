// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "deck.hpp"
#include "history.hpp"
#include "services.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace nebis::torture {

/// A run can be about one kind of fault.
enum class About : std::uint8_t {
    all,
    stand_still,  ///< everything stops for longer than a lease
    full_disk,    ///< mostly the disk is full, which must be a small one of the engines
    starved,      ///< an instance gets no more descriptors, threads or memory
    partition,    ///< the database is out of an instance's reach, which must be on an island of the engines
    clocks,       ///< mostly an instance's wall clock jumps; it must have one of its own
    gateway,      ///< the instances are gateways, which are killed, stopped and reloaded
};

struct ChaosOptions {
    std::uint64_t seed = 1;
    About about = About::all;
    /// The first instance is only stopped, never killed, so that one can see how it ages.
    bool veteran = false;
    /// How long everything stands still; zero: one to two leases.
    std::chrono::seconds still{0};
    ServicesOptions services;
};

/// Where an instance dies, and how often it passes by first.
struct Point {
    std::string name;
    int most = 1;
};

/// What befalls the order services and their servers. **Threads**: one, that outlives it.
class Chaos {
public:
    Chaos(ChaosOptions options, Engines& engines, shop::TemporaryFolder& folder, HttpTarget& target);

    /// Both instances anew, orderly.
    void restart_all(const std::string& claim);
    /// Both instances and the bank end, orderly. **Errors**: throws when an instance doesn't.
    void end();
    /// Makes the instance run that release. If it runs another one, it is stopped gracefully and started again.
    void deploy(int instance, const Release& release);
    /// Runs `nebis migrate up` of this build. Throws if it fails.
    void migrate(const std::string& log);
    /// One fault, chosen by the seed, and everybody up again after it.
    void cycle();
    /// What befalls the servers: each of their troubles once in ten cycles.
    void strike_engines(int cycle);

    /// Nobody but us may end an instance. **Errors**: throws when one ended by itself.
    shop::Child& living(int instance);
    Papers papers() const { return services_.papers(); }
    bool allows_corrections(const proof::KeyHistory& history) const { return services_.allows_corrections(history); }
    const std::vector<proof::Fault>& faults() const noexcept { return faults_; }
    const std::map<std::string, int>& tally() const noexcept { return tally_; }
    /// Points at which nobody died yet, with a space before each.
    std::string missed() const;
    /// How long after a lease a row may still say PROCESSING while nothing befalls anybody: recovery comes by five
    /// times a second.
    static constexpr std::chrono::milliseconds recovery{1'200};

private:
    using Blow = void (Chaos::*)(int instance);

    static std::vector<Blow> blows(const ChaosOptions& options);
    void start(int instance, const std::string& die_at);
    void stop(int instance);
    void stop_both();
    void kill_at_random(int instance);
    void kill_at_point(int instance);
    bool dies_recovering(int instance);
    void kill_both(int);
    void stop_beyond_lease(int instance);
    void reload(int instance);
    void stand_still(int);
    void fill_disk(int instance);
    void starve_of_descriptors(int instance);
    void starve_of_threads(int instance);
    void cut_off(int instance);
    void set_clock(int instance);
    std::chrono::milliseconds lease() const noexcept { return options_.services.lease; }
    std::chrono::milliseconds beyond_lease();
    std::chrono::milliseconds a_while(int least, int most);
    void fault_since(proof::Micros from);

    const ChaosOptions options_;
    Engines& engines_;
    Services services_;
    std::mt19937_64 chance_;
    Deck<Blow> blows_;
    const std::vector<Point> all_points_;
    Deck<Point> points_;
    std::string claim_ = "before";
    std::vector<proof::Fault> faults_;
    std::map<std::string, int> tally_;
};

}  // namespace nebis::torture
