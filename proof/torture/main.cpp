// SPDX-License-Identifier: Apache-2.0
#include "straw_man.hpp"
#include "trial.hpp"

#include <CLI/CLI.hpp>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <random>
#include <sstream>

namespace nebis::torture {
namespace {

constexpr int cycles_per_round = 10;

struct Options {
    int cycles = 0;
    std::string claim = "both";
    std::string upgrade_from;  ///< the nebis-torture-service of release 0.9.0
    TrialOptions trial;
};

/// What the two instances run in each round: an upgrade, a rollback, and a second upgrade in the other order.
std::vector<std::array<Release, 2>> upgrade_stages(const Options& options) {
    if (options.upgrade_from.empty()) return {};
    const Release old{options.upgrade_from}, current;
    return {{old, old}, {current, old}, {current, current}, {old, current},
            {old, old}, {old, current}, {current, current}};
}

class Torture {
public:
    explicit Torture(const Options& options) : options_(options), trial_(options.trial) {}

    int run() {
        std::cout << "seed " << options_.trial.chaos.seed << ", " << options_.cycles << " cycles on "
                  << options_.trial.store << " behind " << options_.trial.gate << ", files in "
                  << trial_.folder().path().string() << std::endl;
        int done = 0;
        bool clean = true;
        try {
            while (done < options_.cycles && clean) {
                const int goal = std::min(options_.cycles, done + cycles_per_round);
                clean = round(done, goal);
                done = goal;
            }
            clean = trial_.judge(trial_.end()) && clean;
        } catch (const std::exception& error) {
            clean = false;
            trial_.complain(error.what());
        }
        if (::isatty(STDOUT_FILENO) == 1) std::cout << '\n';
        std::cout << "cycles=" << done << " " << trial_.figures() << std::endl;
        if (options_.trial.convict) return trial_.doubled() > 0 ? 0 : 1;
        if (about() == About::partition && clean && trial_.taken_over() == 0) {
            clean = false;
            std::cout << "nobody took over from an instance that was cut off" << std::endl;
        }
        const std::string missed = about() == About::all ? trial_.chaos().missed() : "";
        if (!missed.empty()) std::cout << "nobody died at:" << missed << std::endl;
        // Where orders leave no row behind, there is nothing to recover; and a short run is no proof anyway.
        const bool whole = done >= 30 && options_.trial.mode == "both" && options_.claim == "both";
        const bool purged = trial_.load().purged() > 0;
        if (!purged && about() != About::gateway) std::cout << "nobody purged anything" << std::endl;
        return clean && ((missed.empty() && purged) || !whole) ? 0 : 1;
    }

private:
    std::string claim_of_round() {
        if (options_.claim != "both") return options_.claim;
        return (++rounds_ % 2) == 1 ? "before" : "inside";
    }

    /// Some cycles under load, then peace, then judgement.
    bool round(int from, int to) {
        Chaos& chaos = trial_.chaos();
        if (from == 0) upgrade(0);
        trial_.restart(claim_of_round());
        trial_.load().start();
        for (int cycle = from; cycle < to; ++cycle) {
            if (cycle == from + 2) upgrade(static_cast<std::size_t>(from / cycles_per_round));
            chaos.cycle();
            if (about() == About::all || about() == About::gateway) chaos.strike_engines(cycle);
            progress(cycle + 1);
        }
        return trial_.settle();
    }

    void upgrade(std::size_t stage) {
        if (stage >= stages_.size()) return;
        if (stage == 1) trial_.chaos().migrate(trial_.folder() / "migrate.log");
        trial_.chaos().deploy(0, stages_[stage][0]);
        trial_.chaos().deploy(1, stages_[stage][1]);
    }

    void progress(int cycle) {
        const bool terminal = ::isatty(STDOUT_FILENO) == 1;
        if (!terminal && cycle % cycles_per_round != 0) return;
        std::ostringstream line;
        line << "cycle " << cycle << "/" << options_.cycles << "  calls " << trial_.load().calls() << "  answered "
             << trial_.load().answered() << "  purged " << trial_.load().purged() << "  (";
        const char* separator = "";
        for (const auto& [what, times] : trial_.chaos().tally()) {
            line << separator << what << ' ' << times;
            separator = ", ";
        }
        line << ")";
        std::cout << (terminal ? "\r\033[K" : "") << line.str() << (terminal ? "" : "\n") << std::flush;
    }

    About about() const noexcept { return options_.trial.chaos.about; }

    const Options options_;
    const std::vector<std::array<Release, 2>> stages_ = upgrade_stages(options_);
    Trial trial_;
    int rounds_ = 0;
};

}  // namespace
}  // namespace nebis::torture

int main(int argc, char** argv) {
    nebis::torture::Options options;
    auto& trial = options.trial;
    trial.chaos.seed = 0;
    int lease_millis = 1'500, patience_seconds = 30, still_seconds = 0;
    bool short_run = false, straw_man = false;
    CLI::App app(
        "Examples:\n"
        "  nebis-torture                       500 cycles, another seed each time\n"
        "  nebis-torture --cycles 30 --seed 7\n"
        "  nebis-torture --claim inside --mode orders\n"
        "  nebis-torture --store postgres --gate redis-sentinel\n"
        "  nebis-torture --store mysql --partition\n"
        "  nebis-torture --gateway --store postgres --gate redis\n"
        "  nebis-torture --straw-man           the article's algorithm instead: exit 0 when it is convicted\n"
        "\n"
        "Two order services on one database under load, killed and stopped at random and at named points, with "
        "whatever\n"
        "servers stand behind and before them, each of whose troubles comes once in ten cycles; then an\n"
        "audit of every answer, effect and row. Exit 0 only if nothing was doubled, lost, stuck or otherwise wrong, "
        "and, in\n"
        "30 cycles or more of everything, somebody died at every point.\n",
        "nebis-torture");
    app.add_option("--cycles", options.cycles,
                   "faults of the instances (default: 500, on servers and with --gateway 200)")
        ->check(CLI::Range(1, 1'000'000));
    auto* store = app.add_option("--store", trial.store,
                                 "the database: a file, or a server that is killed, too; a Redis keeps payments only, "
                                 "and is flushed as well: what it forgot counts as new")
                      ->check(CLI::IsMember(nebis::torture::all_stores))
                      ->capture_default_str();
    app.add_option("--gate", trial.gate,
                   "what stands in front: each in its own memory, or servers that are killed, too")
        ->check(CLI::IsMember(nebis::torture::all_gates))
        ->capture_default_str();
    app.add_option("--seed", trial.chaos.seed, "0: a random one")->envname("NEBIS_SEED")->capture_default_str();
    app.add_option("--claim", options.claim, "before, inside, or both in turn")
        ->check(CLI::IsMember({"before", "inside", "both"}))
        ->capture_default_str();
    app.add_option("--mode", trial.mode,
                   "orders (atomic), payments (execute), both, or steps (two payments in one request)")
        ->check(CLI::IsMember({"orders", "payments", "both", "steps"}))
        ->capture_default_str();
    app.add_option("--clients", trial.clients, "threads that ask")->check(CLI::Range(1, 64))->capture_default_str();
    app.add_option("--lease-millis", lease_millis)->check(CLI::Range(200, 60'000))->capture_default_str();
    app.add_option("--patience-seconds", patience_seconds, "how long a start, or a last answer, may take")
        ->capture_default_str();
    app.add_flag("--short", short_run, "30 cycles");
    using nebis::torture::About;
    auto* about =
        app.add_option_group("Other faults", "instead of kills at random and at named points")->require_option(0, 1);
    const auto other = [&](const char* flag, About what, const char* text) {
        about->add_flag_callback(
            flag, [&trial, what] { trial.chaos.about = what; }, text);
    };
    other("--stand-still", About::stand_still, "everything stops for longer than a lease: instances and servers");
    app.add_option("--still-seconds", still_seconds, "how long that lasts (default: one to two leases)")
        ->check(CLI::Range(1, 600));
    other("--full-disk", About::full_disk,
          "mostly the disk is full on which the database lies; needs the right to mount");
    other("--starved", About::starved, "an instance gets no more descriptors, threads or memory");
    other("--partition", About::partition,
          "an instance is cut off from the database, not from its bank and its clients, until after others took over; "
          "on PostgreSQL unless told otherwise; needs the right to make networks");
    other("--clocks", About::clocks,
          "mostly an instance's wall clock jumps by hours, ahead or back; on PostgreSQL unless told otherwise");
    other("--gateway", About::gateway,
          "two `nebis gateway` processes before an unprotected service are killed, stopped and reloaded; "
          "on sqlite, postgres or a document store, behind local or redis");
    app.add_flag("--receipts", trial.chaos.services.receipts,
                 "the gateways' service writes receipts, and no record may stay unknown")
        ->needs("--gateway");
    app.add_option("--upgrade-from", options.upgrade_from,
                   "start with this nebis-torture-service of release 0.9.0; upgrade, roll back and upgrade again")
        ->check(CLI::ExistingFile)
        ->excludes("--cycles", "--short");
    app.add_flag("--straw-man", straw_man, "torture the article's algorithm, to prove that this torture bites");
    app.add_flag(
        "--unprotected", trial.convict,
        "services that Nebis watches and doesn't protect, to prove that the audit bites: exit 0 when they double");
    app.add_flag("--keep", trial.keep, "keep the files of a good run too");
    CLI11_PARSE(app, argc, argv);
    trial.chaos.services.lease = std::chrono::milliseconds(lease_millis);
    trial.chaos.still = std::chrono::seconds(still_seconds);
    trial.patience = std::chrono::seconds(patience_seconds);
    trial.chaos.services.start_timeout = trial.patience;
    const bool needs_server = trial.chaos.about == About::partition || trial.chaos.about == About::clocks;
    if (needs_server && store->count() == 0) trial.store = "postgres";
    trial.chaos.services.clocks = trial.chaos.about == About::clocks;
    const bool gateway = trial.chaos.about == About::gateway;
    trial.chaos.services.gateway = gateway;
    if (trial.convict) trial.chaos.services.more = {"--set", "enforcement=off"};
    if (short_run) options.cycles = 30;
    if (!options.upgrade_from.empty())
        options.cycles =
            static_cast<int>(nebis::torture::upgrade_stages(options).size()) * nebis::torture::cycles_per_round;
    if (options.cycles == 0) options.cycles = trial.store == "sqlite" && !gateway ? 500 : 200;
    if (trial.chaos.seed == 0) trial.chaos.seed = std::random_device{}();
    try {
        const bool documents = nebis::torture::document_store(trial.store) != nullptr;
        if (documents && (straw_man || trial.chaos.about == About::full_disk || trial.chaos.about == About::partition))
            throw std::invalid_argument("--straw-man, --full-disk and --partition need an SQL store or Redis");
        if ((trial.store == "redis" || documents) && trial.mode == "orders")
            throw std::invalid_argument("this store keeps payments only: it has no transaction for an order");
        if (trial.store == "sqlite" && trial.chaos.services.clocks)
            throw std::invalid_argument("an instance's clock is that of its SQLite, too, and there may be but one");
        if (gateway && !documents && trial.store != "sqlite" && trial.store != "postgres")
            throw std::invalid_argument("--gateway needs --store sqlite, postgres or a document store");
        if (gateway && trial.gate != "local" && trial.gate != "redis")
            throw std::invalid_argument("--gateway needs --gate local or --gate redis");
        if (gateway && (trial.mode == "orders" || trial.mode == "steps"))
            throw std::invalid_argument("--gateway sends only payments; leave out --mode " + trial.mode);
        if (gateway) trial.mode = "payments";
        if (straw_man) return nebis::torture::convict_straw_man(trial.chaos.seed, trial.store, trial.gate) ? 0 : 1;
        return nebis::torture::Torture(options).run();
    } catch (const std::exception& error) {
        std::cerr << "nebis-torture: seed " << trial.chaos.seed << ": " << error.what() << '\n';
        return 1;
    }
}
