// SPDX-License-Identifier: Apache-2.0
#include "troubles.hpp"

#include <algorithm>
#include <functional>
#include <thread>

namespace nebis::sim {
namespace {

/// What an instance had sent may arrive so long after its death.
constexpr Nanos longest_way = 4 * second;

/// Makes appointments. All chance of a trouble is drawn when it is planned, so that one doesn't change another.
class Diary {
public:
    Diary(World& world, Nanos end) : world_(world), begin_(Schedule::the().now()), end_(end) {}

    /// `go(lasts, dice)` happens so many times; a trouble lasts `millis`, or else up to a few leases.
    void enter(std::string_view what, std::int64_t times, const std::function<void(Nanos, Dice)>& go,
               std::int64_t millis = 0) {
        Dice dice(world_.plan.seed, what);
        for (std::int64_t i = 0; i < times; ++i) {
            const Nanos lasts = (millis > 0 ? millis : dice.between(1, 3 * world_.plan.lease)) * milli;
            Schedule::the().at(dice.between(begin_, end_), [&world = world_, go, lasts, own = Dice(dice.next())] {
                Nanos& until = world.evidence.trouble_until;
                until = std::max(until, Schedule::the().now() + lasts);
                go(lasts, own);
            });
        }
    }

private:
    World& world_;
    const Nanos begin_, end_;
};

void take_store_down(World& world, Nanos lasts) {
    Schedule& schedule = Schedule::the();
    world.evidence.store_was_silent(sim::world, schedule.now(), schedule.now() + lasts);
    world.to_store.down(true);
    schedule.after(lasts, [&world] { world.to_store.down(false); });
}

}  // namespace

void make_trouble(World& world, Fleet& fleet, Clients& clients, Nanos end) {
    Schedule& schedule = Schedule::the();
    const Plan& plan = world.plan;
    Diary diary(world, end);
    Evidence& evidence = world.evidence;

    diary.enter("kills", plan.kills, [&](Nanos, Dice dice) {
        const std::size_t place = dice.below(fleet.size());
        if (!fleet.at(place)->up()) return;
        evidence.struck(Trouble::killed);
        evidence.befell(fleet.at(place)->node(), schedule.now(), schedule.now() + longest_way);
        trace([&] { return "KILL node " + std::to_string(fleet.at(place)->node()); });
        fleet.kill(place);
        fleet.replace(place);
    });
    diary.enter("halts", plan.halts, [&](Nanos lasts, Dice dice) {
        const Node node = fleet.at(dice.below(fleet.size()))->node();
        evidence.struck(Trouble::halted);
        evidence.befell(node, schedule.now(), schedule.now() + lasts);
        trace([&] { return "HALT node " + std::to_string(node) + " for " + std::to_string(lasts / milli) + " ms"; });
        schedule.halt(node, true);
        schedule.after(lasts, [&schedule, node] { schedule.halt(node, false); });
    });
    diary.enter("cuts", plan.cuts, [&](Nanos lasts, Dice dice) {
        const Node node = fleet.at(dice.below(fleet.size()))->node();
        Wire* const wires[] = {&world.to_store, &world.to_gate, &world.to_bank};
        Wire* const wire = dice.one_of(wires);
        evidence.struck(Trouble::cut_off);
        trace([&] { return "CUT node " + std::to_string(node) + " off for " + std::to_string(lasts / milli) + " ms"; });
        wire->cut(node, true);
        schedule.after(lasts, [wire, node] { wire->cut(node, false); });
    });
    diary.enter("store outages", plan.store_outages, [&](Nanos lasts, Dice) {
        evidence.struck(Trouble::store_down);
        trace([&] { return "STORE down for " + std::to_string(lasts / milli) + " ms"; });
        take_store_down(world, lasts);
        world.records.roll_back_all();
    });
    diary.enter("slow stores", plan.slow_stores, [&](Nanos lasts, Dice dice) {
        evidence.struck(Trouble::store_slow);
        world.to_store.slow_down(dice.between(1, 2 * plan.lease) * milli);
        schedule.after(lasts, [&world] { world.to_store.slow_down(0); });
    });
    const auto slow_commits = [&](Nanos lasts, Dice dice) {
        const Nanos each = (plan.commit_time > 0 ? plan.commit_time : dice.between(1, plan.lease)) * milli;
        evidence.struck(Trouble::commits_slow);
        trace([&] {
            return "COMMITS take " + std::to_string(each / milli) + " ms for " + std::to_string(lasts / milli) + " ms";
        });
        world.records.slow_down_commits(each, schedule.now() + lasts);
    };
    diary.enter("slow commits", plan.slow_commits, slow_commits, plan.slow_time);
    const auto stall = [&](Nanos lasts, Dice) {
        evidence.struck(Trouble::commits_stalled);
        trace([&] { return "COMMITS stall for " + std::to_string(lasts / milli) + " ms"; });
        world.records.stall_commits(schedule.now() + lasts);
    };
    diary.enter("stalls", plan.stalls, stall, plan.stall_time);
    diary.enter("gate outages", plan.gate_outages, [&](Nanos lasts, Dice) {
        evidence.struck(Trouble::gate_down);
        world.to_gate.down(true);
        schedule.after(lasts, [&world] { world.to_gate.down(false); });
    });
    diary.enter("gate losses", plan.gate_losses, [&](Nanos, Dice dice) {
        evidence.struck(Trouble::gate_forgot);
        trace([] { return std::string("GATE forgets"); });
        if (dice.percent(50))
            world.locks.forget_everything();
        else
            world.locks.forget_last(1 + dice.below(10));
    });
    diary.enter("wall jumps", plan.wall_jumps, [&](Nanos, Dice dice) {
        const Node node = fleet.at(dice.below(fleet.size()))->node();
        evidence.struck(Trouble::wall_jump);
        schedule.wall_offset(node) += dice.between(-3600, 3600) * second;
    });
    diary.enter("store jumps", plan.store_jumps, [&](Nanos, Dice dice) {
        // Back by less than a retention, and not where operators or a failover remove records: else versions may fall,
        // since this database doesn't keep the greatest one that went.
        const std::int64_t most = std::min<std::int64_t>(plan.retention / 4, 10 * plan.lease);
        evidence.struck(Trouble::store_jump);
        evidence.befell(sim::world, schedule.now(), schedule.now());
        world.records.jump(dice.between(plan.purges > 0 || plan.failovers > 0 ? 0 : -most, most) * milli);
    });
    diary.enter("failovers", plan.failovers, [&](Nanos lasts, Dice) {
        evidence.struck(Trouble::store_forgot);
        trace([&] { return "STORE fails over, away for " + std::to_string(lasts / milli) + " ms"; });
        take_store_down(world, lasts);
        world.records.forget(plan.replica_lag * milli);
    });
    diary.enter("reconfigurations", plan.reconfigurations, [&](Nanos, Dice dice) {
        const std::size_t place = dice.below(fleet.size());
        if (!fleet.at(place)->up()) return;
        evidence.struck(Trouble::reconfigured);
        evidence.befell(fleet.at(place)->node(), schedule.now(), schedule.now() + 10 * second);
        trace([&] { return "RECONFIGURED node " + std::to_string(fleet.at(place)->node()); });
        fleet.at(place)->stop();
        fleet.replace(place, 1);
    });
    diary.enter("settles", plan.settles,
                [&](Nanos, Dice) { std::thread([&clients] { clients.operator_settles(); }).detach(); });
    diary.enter("purges", plan.purges, [&](Nanos, Dice) { clients.operator_purges(); });
}

void heal(World& world, Fleet& fleet) {
    for (Wire* const wire : {&world.to_store, &world.to_gate, &world.to_bank}) wire->heal();
    world.records.end_slow_commits();
    for (std::size_t place = 0; place < fleet.size(); ++place) Schedule::the().halt(fleet.at(place)->node(), false);
    Schedule::the().no_more_naps();
    world.healed = true;
    world.evidence.trouble_until = Schedule::the().now();
}

}  // namespace nebis::sim
