// SPDX-License-Identifier: Apache-2.0
#include "runtime/duplicates/single_flight.hpp"

#include "base/spin_lock.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {

SingleFlight::Entry SingleFlight::enter(const FlightLeader& leader, FlightJoiner& joiner, const base::HashedKey& key,
                                        const RequestHash& hash, bool patient) {
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    const auto [place, inserted] = shard.flights.try_emplace(key);
    Flight& flight = place->second;
    if (inserted) {
        flight.leader = &leader;
        flight.hash = hash;
        return Entry::leads;
    }
    if (flight.hash != hash) return Entry::alone;
    if (flight.running && !flight.leader->surely_runs()) return Entry::alone;
    if (flight.running && !patient) return Entry::busy;
    if (flight.joiners.size() >= max_waiting_per_key || waiting() >= max_waiting_)
        return flight.running ? Entry::busy : Entry::full;
    flight.joiners.push_back({joiner.retain(), patient, flight.running});
    waiting_.fetch_add(1, std::memory_order_relaxed);
    return Entry::joined;
}

std::vector<std::shared_ptr<FlightJoiner>> SingleFlight::mark_running(const base::HashedKey& key,
                                                                      const FlightLeader* leader) {
    std::vector<std::shared_ptr<FlightJoiner>> impatient;
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    const auto place = shard.flights.find(key);
    if (place == shard.flights.end() || place->second.leader != leader) return impatient;
    impatient.reserve(place->second.joiners.size());
    place->second.running = true;
    std::erase_if(place->second.joiners, [&](Joiner& joiner) {
        joiner.saw_it_run = true;
        if (joiner.patient) return false;
        impatient.push_back(std::move(joiner.call));
        return true;
    });
    if (!impatient.empty()) waiting_.fetch_sub(impatient.size(), std::memory_order_relaxed);
    return impatient;
}

std::vector<SingleFlight::Joiner> SingleFlight::complete(const base::HashedKey& key,
                                                         const FlightLeader* leader) noexcept {
    std::vector<Joiner> all;
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    const auto place = shard.flights.find(key);
    if (place == shard.flights.end() || place->second.leader != leader) return all;
    all.swap(place->second.joiners);
    shard.flights.erase(place);
    if (!all.empty()) waiting_.fetch_sub(all.size(), std::memory_order_relaxed);
    return all;
}

SingleFlight::Left SingleFlight::leave(const base::HashedKey& key, const FlightJoiner* joiner, bool only_if_running) {
    std::shared_ptr<FlightJoiner> dropped;  // destroyed after the lock is released
    Shard& shard = shard_of(key);
    const auto lock = base::lock_with_spin(shard.mutex);
    const auto place = shard.flights.find(key);
    if (place == shard.flights.end()) return Left::no;
    auto& joiners = place->second.joiners;
    const auto found =
        std::find_if(joiners.begin(), joiners.end(), [&](const Joiner& one) { return one.call.get() == joiner; });
    if (found == joiners.end()) return Left::no;
    const bool saw_it_run = found->saw_it_run;
    if (only_if_running && !saw_it_run) return Left::no;
    dropped = std::move(found->call);
    joiners.erase(found);
    waiting_.fetch_sub(1, std::memory_order_relaxed);
    return saw_it_run ? Left::while_running : Left::status_unknown;
}

}  // namespace nebis::runtime
