// SPDX-License-Identifier: Apache-2.0
#include "trial.hpp"

#include "at_rest.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <thread>

namespace nebis::torture {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds forget_after{45};

/// How long what was purged may still be replayed: a copy is made of what was just read, by somebody who may have been
/// stopped meanwhile; one in a Redis in front of the store ends with the retention.
std::chrono::milliseconds purged_lives(const TrialOptions& options) {
    const ServicesOptions& services = options.chaos.services;
    const auto lives = services.local_cache + 3 * services.lease + options.chaos.still;
    return options.gate.starts_with("redis") ? lives + services.retention : lives;
}

/// Somebody else decided what becomes of an attempt that was under way.
bool was_taken_over(const proof::RowChange& change) {
    if (!change.before || !change.after || change.before->status != RecordStatus::processing) return false;
    return change.after->version != change.before->version || change.after->status == RecordStatus::unknown;
}

}  // namespace

Trial::Trial(const TrialOptions& options)
    : options_(options),
      pulse_(folder_ / "pulse", options.chaos.services.lease / 3, options.chaos.services.lease + 2s),
      engines_(
          options.store, options.gate, folder_.path(),
          {.small_disk = options.chaos.about == About::full_disk, .islands = options.chaos.about == About::partition}),
      load_(target_, {.seed = options.chaos.seed,
                      .clients = options.clients,
                      .orders = options.mode != "payments" && options.mode != "steps" && engines_.has_orders(),
                      .payments = options.mode != "orders",
                      .purges = !options.chaos.services.gateway && options.mode != "steps",
                      .steps = options.mode == "steps"}),
      chaos_(options.chaos, engines_, folder_, target_) {
    if (options_.keep) folder_.keep();
}

void Trial::restart(const std::string& claim) {
    chaos_.restart_all(claim);
    if (!evidence_) evidence_.emplace(engines_.witness(!options_.chaos.services.gateway), chaos_.papers());
}

bool Trial::settle() {
    load_.finish(options_.patience);
    for (const int instance : {0, 1}) (void)chaos_.living(instance);
    const auto until = std::chrono::steady_clock::now() + options_.patience;
    const auto needs_operator = [&] {
        return options_.chaos.services.receipts && evidence_->count(RecordStatus::unknown) > 0;
    };
    while ((evidence_->count(RecordStatus::processing) > 0 || needs_operator()) &&
           std::chrono::steady_clock::now() < until)
        std::this_thread::sleep_for(50ms);
    if (needs_operator()) {
        complain("receipts have left a record unknown");
        return false;
    }
    const bool clean = judge();
    if (!clean && options_.convict) return false;
    return judge(look_at_rest(target_, engines_, *evidence_, options_.patience)) && clean;
}

proof::Remains Trial::end() {
    chaos_.end();
    target_.secrets().search_logs(folder_.path());
    proof::Remains remains;
    for (const std::string& what : target_.secrets().found()) remains.leaked(what);
    return remains;
}

bool Trial::judge(const proof::Remains& remains) {
    if (remains.violations().empty()) return true;
    if (options_.convict) return false;
    std::string what;
    for (const auto& one : remains.violations())
        what += "I" + std::to_string(one.invariant) + " broken: " + one.what + "\n";
    what.pop_back();
    complain(what);
    return false;
}

bool Trial::judge() {
    proof::History history = load_.take(forget_after);
    evidence_->complete(history, forget_after);
    proof::Circumstances circumstances{chaos_.faults(), true, true, Chaos::recovery.count()};
    circumstances.purged_lives = purged_lives(options_).count();
    const auto stalls = pulse_.faults();
    circumstances.faults.insert(circumstances.faults.end(), stalls.begin(), stalls.end());
    proof::Verdict verdict;
    for (const auto& [key, of_key] : history) {
        circumstances.corrected_requests = chaos_.allows_corrections(of_key);
        verdict.add(of_key, circumstances);
        unknown_.add(of_key);
        taken_over_ += static_cast<std::size_t>(std::ranges::count_if(of_key.rows, was_taken_over));
    }
    proof::keep("torture-" + options_.store + "-" + options_.gate + "-" + std::to_string(options_.chaos.seed), history);
    doubled_ += verdict.doubled;
    lost_ += verdict.lost;
    stuck_ += verdict.stuck;
    if (verdict.clean()) return true;
    if (!options_.convict) complain(history, verdict);
    return false;
}

void Trial::complain(const proof::History& history, const proof::Verdict& verdict) {
    folder_.keep();
    const std::string file = folder_ / "history.jsonl";
    std::ofstream out(file);
    std::string last;
    for (const auto& violation : verdict.violations)
        if (violation.key != last) out << to_json(history.at(last = violation.key)) << '\n';
    for (const auto& [key, of_key] : history) out << to_json(of_key) << '\n';
    std::cout << '\n';
    for (std::size_t i = 0; i < verdict.violations.size() && i < 20; ++i) {
        const auto& violation = verdict.violations[i];
        std::string what = violation.what.substr(0, 300);
        std::replace(what.begin(), what.end(), '\n', ' ');
        std::cout << "I" << violation.invariant << " broken, key " << violation.key << ": " << what << '\n';
    }
    std::cout << verdict.violations.size() << " violations; seed " << options_.chaos.seed << "; histories in " << file
              << ", logs and database beside it" << std::endl;
}

void Trial::complain(const std::string& what) {
    folder_.keep();
    std::cout << "\n"
              << what << "; seed " << options_.chaos.seed << "; logs in " << folder_.path().string() << std::endl;
}

std::string Trial::figures() const {
    return "answered=" + std::to_string(load_.answered()) + " doubled=" + std::to_string(doubled_) +
           " lost=" + std::to_string(lost_) + " stuck=" + std::to_string(stuck_) + " " + unknown_.figures();
}

}  // namespace nebis::torture
