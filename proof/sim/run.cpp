// SPDX-License-Identifier: Apache-2.0
#include "run.hpp"

#include "chance.hpp"
#include "checker.hpp"
#include "clients.hpp"
#include "instance.hpp"
#include "marks.hpp"
#include "programs/shop.hpp"
#include "settings.hpp"
#include "troubles.hpp"
#include "workloads/step_evidence.hpp"
#include "world.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

namespace nebis::sim {
namespace {

constexpr Nanos longest_run = 3600 * second;
constexpr std::uint64_t most_switches = 2'000'000;
constexpr Nanos longest_start = 120 * second;
constexpr Nanos longest_way_to_gate = 10 * second;

Manners manners_of(const Plan& plan) {
    Manners manners;
    manners.interrupt = static_cast<std::uint64_t>(plan.interrupt_ppm);
    manners.nap = static_cast<std::uint64_t>(plan.nap_ppm);
    manners.longest_nap = plan.longest_nap * milli;
    manners.false_alarm = static_cast<std::uint64_t>(plan.false_alarm_ppm);
    return manners;
}

/// A pause that may cost an attempt its lease.
Nanos shortest_felt(const Plan& plan) { return plan.lease * milli / 20; }

void convict(Report& report, int invariant, const std::string& why) {
    if (report.end == Report::End::convicted) return;
    report.end = Report::End::convicted;
    report.invariant = invariant;
    const std::size_t size = std::min(why.size(), sizeof report.why - 1);
    std::memcpy(report.why, why.data(), size);
    report.why[size] = '\0';
}

/// Long enough for every lease to end and every row to be looked after. Upkeep may keep each session for 5 s, waiting
/// for a reply that was lost; what found the queue full meanwhile comes again after another 5 s at most.
Nanos rest_of(const Plan& plan) {
    return (4 * plan.lease + 4 * plan.scheduler + plan.processing_timeout + plan.breaker_open + 11'000) * milli;
}

/// How long a row may stay in progress once its lease is over and nothing troubles anybody any more. The next pass may
/// find that the store was away, and wait for a lease until it recovers anything; a rolling change doubles leases.
std::int64_t recovered_within(const Plan& plan) {
    const std::int64_t left_alone = std::max(plan.processing_timeout, plan.own_rows ? own_rows_millis : 0);
    return 2 * plan.scheduler + 2 * plan.lease + left_alone + 100;
}

void wait_until_up(const Fleet& fleet) {
    Schedule& schedule = Schedule::the();
    for (const Nanos end = schedule.now() + longest_start; !fleet.all_up() && schedule.now() < end;)
        schedule.sleep(nullptr, schedule.now() + milli);
}

/// What guarantees.md tells operators to do behind a failover that lost something: the lock service may still know the
/// answers that the database has forgotten, and so may the instances for a moment.
void forget_answers(World& world) {
    if (world.evidence.troubles[static_cast<std::size_t>(Trouble::store_forgot)] == 0) return;
    Schedule& schedule = Schedule::the();
    schedule.sleep(nullptr, schedule.now() + longest_way_to_gate);
    world.locks.forget_everything();
    schedule.sleep(nullptr, schedule.now() + world.plan.local_cache * milli);
}

/// Before anybody settles what is UNKNOWN: afterwards there is little left to count.
void compare_backlogs(const World& world, const Fleet& fleet) {
    if (world.plan.census == 0) return;
    Schedule& schedule = Schedule::the();
    schedule.sleep(nullptr, schedule.now() + (2 * (world.plan.lease + world.plan.scheduler) + 6'000) * milli);
    for (std::size_t place = 0; place < fleet.size(); ++place) fleet.at(place)->count();
}

void close_all(World& world, Fleet& fleet) {
    Schedule& schedule = Schedule::the();
    for (std::size_t place = 0; place < fleet.size(); ++place) fleet.at(place)->stop(true);
    const auto open = [&] {
        int count = 0;
        for (std::size_t place = 0; place < fleet.size(); ++place) count += fleet.at(place)->closed() ? 0 : 1;
        return count;
    };
    for (const Nanos end = schedule.now() + 60 * second; open() > 0 && schedule.now() < end;)
        schedule.sleep(nullptr, schedule.now() + 10 * milli);
    schedule.sleep(nullptr, schedule.now() + second);
    world.evidence.remains.resource("instances that don't end", open());
    world.evidence.remains.resource("threads of engines that were closed", fleet.left_over());
    world.evidence.remains.resource("locks without an end", static_cast<std::int64_t>(world.locks.endless()));
}

/// Moves the request's standing entries from the keys to its log. Returns false if a failover has changed one.
bool take_standing_entries(Evidence& evidence, programs::RequestLog& log) {
    bool intact = true;
    for (const auto& [attempt, trace_id] : log.standing_ids) {
        const proof::KeyHistory entry = std::exchange(evidence.of(trace_id), {});
        intact = intact && entry.forgotten.at == 0;
        if (!entry.rows.empty() && entry.rows.back().after && !is_final(entry.rows.back().after->status))
            log.listed.insert(attempt);
    }
    return intact;
}

void judge_programs(World& world, Report& report) {
    for (auto& [trace_id, log] : world.shop->requests()) {
        if (!take_standing_entries(world.evidence, log) || has_lost_writes(world.evidence, trace_id)) continue;
        ++report.programs;
        if (const auto violation = programs::check_request(log, world.evidence.of(trace_id)))
            convict(report, violation->invariant, trace_id + ": " + violation->what);
    }
}

void judge(World& world, Report& report) {
    Evidence& evidence = world.evidence;
    for (const std::string& why : evidence.broken) convict(report, 0, why);
    if (world.shop) judge_programs(world, report);
    for (const std::string& trace_id : evidence.standing_ids) evidence.keys.erase(trace_id);
    // A step may run again if the store has forgotten its record, or that of its request.
    for (const auto& [trace_id, step] : evidence.steps)
        if (proof::KeyHistory& request = evidence.of(step.request);
            request.forgotten.at > 0 || evidence.of(trace_id).forgotten.at > 0)
            request.at_least_once = true;
    proof::Verdict verdict;
    for (const auto& [key, history] : evidence.keys) {
        if (history.calls.empty() && history.rows.empty()) continue;
        verdict.add(history, evidence.circumstances);
        report.calls += history.calls.size();
        report.effects += history.effects.size();
    }
    report.keys = verdict.keys;
    for (const auto& one : verdict.violations) {
        trace([&] { return "I" + std::to_string(one.invariant) + " " + one.key + ": " + one.what; });
        convict(report, one.invariant, one.key + ": " + one.what);
    }
    for (const auto& one : evidence.remains.violations()) {
        trace([&] { return "I" + std::to_string(one.invariant) + " " + one.what; });
        convict(report, one.invariant, one.what);
    }
    if (report.end == Report::End::none) report.end = Report::End::acquitted;
}

}  // namespace

void run(const Plan& plan, bool traced, Report& report) {
    Schedule& schedule = Schedule::the();
    schedule.traced = traced;
    seed_chance(plan.seed);
    schedule.start(plan.seed, manners_of(plan));
    const Nanos began = schedule.now();
    schedule.end_of_time = began + longest_run;
    schedule.most_switches = most_switches;
    auto& world = *new World(plan);  // as its instances, it is left behind
    const auto conclude = [&] {
        report.simulated = schedule.now() - began;
        report.fingerprint = schedule.fingerprint();
        report.switches = schedule.switches();
        report.commits = world.evidence.commits;
        report.refusals = world.evidence.refusals;
        report.most_sessions = world.evidence.most_sessions;
        report.slowest_call = world.evidence.slowest_call;
        report.lost_leases = world.evidence.lost_leases;
        report.operations = world.evidence.operations.size();
        report.counted = static_cast<std::uint64_t>(world.evidence.counted);
        report.two_releases = world.evidence.formats.size() > 1 && world.evidence.schemes.size() > 1;
        report.troubles = world.evidence.troubles;
        note_marks(report);
    };
    schedule.napped = [&](Node node, Nanos until) {
        if (node != sim::world && until - schedule.now() >= shortest_felt(plan))
            world.evidence.befell(node, schedule.now(), until);
    };
    schedule.hopeless = [&](const std::string& why) {
        convict(report, 0, why);
        conclude();
        ::_exit(0);
    };

    auto& fleet = *new Fleet(world);
    auto& clients = *new Clients(world, fleet);
    wait_until_up(fleet);
    // About as long as the clients need.
    const Nanos busy = plan.calls * (plan.pause + plan.handler_time / 2 + 5) * milli;
    const Nanos end = schedule.now() + std::min(busy, 20 * second);
    make_trouble(world, fleet, clients, end);
    clients.want();
    // Who has his answer goes, and would never hear that it was forgotten.
    if (plan.failovers > 0) schedule.sleep(nullptr, std::max(end, schedule.now()));
    schedule.sleep(nullptr, schedule.now() + 100 * milli);
    heal(world, fleet);
    wait_until_up(fleet);
    forget_answers(world);
    compare_backlogs(world, fleet);
    clients.settle();
    schedule.sleep(nullptr, schedule.now() + rest_of(plan));
    close_all(world, fleet);

    proof::Circumstances& circumstances = world.evidence.circumstances;
    circumstances.at_rest = circumstances.has_trail = true;
    if (plan.gate_losses == 0) circumstances.purged_lives = plan.local_cache + 20'000;
    circumstances.recovered_within = recovered_within(plan);
    circumstances.runs_unprotected = says(plan, "on-store-failure", "allow");
    circumstances.believed_away = (plan.breaker_open + 100) * 1000;
    circumstances.unknown_lives = number_of(plan, "unknown-retention-millis");
    if (plan.renew == 0) world.evidence.leases_ran_out();
    judge(world, report);
    conclude();
    schedule.stop();
}

}  // namespace nebis::sim
