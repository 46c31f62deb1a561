// SPDX-License-Identifier: Apache-2.0
#include "atomic_runner.hpp"
#include "common_flags.hpp"
#include "drivers.hpp"
#include "nebis/configuration.hpp"
#include "nebis/engine.hpp"
#include "nebis/migrate.hpp"
#include "nebis/trial.hpp"
#include "selftest_cases.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <memory>
#include <vector>

namespace nebis::app {
namespace {

constexpr const char* selftest_help =
    R"(Opens two engines and runs five sample operations in six situations: a normal request, a double
click, a retry after a failure, a retry after a timeout, concurrent requests, and a restart. On an
SQL store, ten more checks cover `atomic` operations. It uses new keys and deletes its records. It
writes no figures or audit entries, and is safe while instances run.

It fails if the lock service is down. With create-schema, it creates missing tables. If it is
killed, remove the records of the operations selftest/... with `nebis records purge`.

Example:
  nebis selftest --config nebis.yaml

Exit codes: 0 all passed; 1 a check failed; 2 usage; 4 refused; 5 configuration; 6 store unavailable.)";

struct SelftestFlags : ConfigFlags {
    bool json = false;
};

std::atomic<bool> selftest_interrupted{false};

/// The first signal lets the running check remove its record. The second ends the process.
void interrupt_selftest(int number) {
    selftest_interrupted = true;
    std::signal(number, SIG_DFL);
}

const char* word(Finding::Verdict verdict) {
    switch (verdict) {
        case Finding::Verdict::passed: return "ok";
        case Finding::Verdict::failed: return "FAILED";
        case Finding::Verdict::not_asked: return "not asked";
    }
    return "?";
}

void print(const std::vector<Finding>& findings, bool json) {
    boost::json::array all;
    for (const auto& [operation, situation, verdict, why] : findings) {
        if (json) {
            all.push_back(boost::json::object{
                {"operation", operation}, {"situation", situation}, {"result", word(verdict)}, {"why", why}});
            continue;
        }
        std::printf("%-16s %-21s %s%s%s\n", operation.c_str(), situation.c_str(),
                    verdict == Finding::Verdict::not_asked ? "skipped" : word(verdict), why.empty() ? "" : ": ",
                    why.c_str());
    }
    if (json) std::printf("%s\n", boost::json::serialize(boost::json::object{{"checks", all}}).c_str());
}

ExitCode selftest(SelftestFlags flags) {
    // These settings would hide the store from the checks, or refuse the sample requests.
    for (const char* set : {"local-cache-millis=0", "quota.new-keys=0"}) flags.sets.emplace_back(set);
    const auto configuration = flags.load_with_store();
    if (!configuration) return report(configuration.error());
    const Drivers drivers = program_drivers();
    Drivers without_locks = drivers;
    for (auto& [name, factory] : without_locks.gates)
        factory = [](const DriverSettings&) { return std::shared_ptr<Gate>(); };
    // The restart check does not apply to the memory store.
    const auto tables =
        record_tables(flags.config_source(), drivers, flags.open_options(), configuration->text("datasource-name"));
    Stage stage;
    stage.kept = !tables || tables->empty() || tables->front().driver != "memory";
    stage.open = [&] { return open_trial_engine(*configuration, drivers); };
    stage.open_without_lock = [&] { return open_trial_engine(*configuration, without_locks); };
    stage.runner = atomic_runner;
    stage.interrupted = &selftest_interrupted;
    for (const int number : {SIGINT, SIGTERM}) std::signal(number, interrupt_selftest);
    const auto findings = play_typical(stage);
    if (!findings) return report(findings.error());
    print(*findings, flags.json);
    int passed = 0, failed = 0;
    for (const auto& finding : *findings) {
        passed += finding.verdict == Finding::Verdict::passed ? 1 : 0;
        failed += finding.verdict == Finding::Verdict::failed ? 1 : 0;
    }
    print_note(std::to_string(passed) + " passed, " + std::to_string(failed) + " failed" +
               (selftest_interrupted ? ", interrupted" : ""));
    return failed == 0 && !selftest_interrupted ? ExitCode::done : ExitCode::failed;
}

}  // namespace

void add_selftest(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<SelftestFlags>();
    CLI::App* const command =
        app.add_subcommand("selftest", "Run sample requests against your store and lock")->footer(selftest_help);
    add_config_flags(*command, *flags);
    add_output_flag(*command, flags->json);
    command->callback([flags, &code] { code = selftest(*flags); });
}

}  // namespace nebis::app
