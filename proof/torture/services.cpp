// SPDX-License-Identifier: Apache-2.0
#include "services.hpp"

#include "start_ledger.hpp"

#include <semaphore.h>
#include <sys/mman.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <vector>

namespace nebis::torture {
namespace {

/// Short times, so that everything happens often: leases end, recovery and clean-up run, retentions end.
std::string configuration(const ServicesOptions& options, const std::string& secret) {
    const auto millis = [](std::chrono::milliseconds time) { return std::to_string(time.count()) + "\n"; };
    return "nebis:\n  idempotent:\n    lock-expire-millis: " + millis(options.lease) +
           "    budget-millis: " + millis(options.lease * 9 / 10) +
           "    record-expire-millis: " + millis(options.retention) +
           "    local-cache-millis: " + millis(options.local_cache) +
           "    scheduler-interval-millis: 200\n"
           "    processing-timeout-millis: 0\n"
           "    fail-open: true\n"
           "    token: {lifetime-millis: " +
           std::to_string(options.retention.count() / 2) + ", keys: {k1: {secret: " + secret + "}}}\n";
}

/// What stands before a command whose wall clock shows what the file says, at any moment anew. The monotonic clock
/// stays true, as it does when somebody sets a machine's clock.
std::vector<std::string> with_faketime(const std::string& file) {
    return {"/usr/bin/env",
            "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1",
            "FAKETIME_TIMESTAMP_FILE=" + file,
            "FAKETIME_FMT=%s",
            "FAKETIME_NO_CACHE=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",
            "NO_FAKE_STAT=1"};
}

/// The prefix of a command whose handlers record their starts in `file`.
std::vector<std::string> with_start_ledger(const std::string& file) {
    return {"/usr/bin/env", std::string(shop::start_ledger_variable) + "=" + file};
}

/// libfaketime makes these for a process's children; a kill would leave them behind.
void unlink_faketime(pid_t of) {
    ::sem_unlink(("/faketime_sem_" + std::to_string(of)).c_str());
    ::shm_unlink(("/faketime_shm_" + std::to_string(of)).c_str());
}

}  // namespace

Services::Services(ServicesOptions options, const Engines& engines, shop::TemporaryFolder& folder, HttpTarget& target)
    : options_(options), engines_(engines), folder_(folder), target_(target) {
    if (options_.gateway) {
        auto upstream = with_start_ledger(papers().starts);
        upstream.insert(upstream.end(), {shop::beside_me("nebis-torture-upstream"), papers().ledger});
        bank_ = shop::launch(upstream, folder_ / "bank.log", options_.start_timeout);
        gateways_.emplace(configuration(options_, target.secrets().in_settings), options_.more, engines_,
                          bank_.endpoint, folder_, options_.receipts ? target.secrets().in_settings : "");
        return;
    }
    std::ofstream(config_file()) << configuration(options_, target.secrets().in_settings);
    if (options_.clocks)
        for (const int instance : {0, 1}) clock(instance, "+0");
    bank_ = shop::launch({shop::beside_me("nebis-flaky-bank"), "--port", "0", "--ledger", papers().ledger},
                         folder_ / "bank.log", options_.start_timeout);
}

Services::~Services() { end(); }

void Services::end() {
    for (auto& instance : instances_) instance.child.kill();
    bank_.child.kill();
}

void Services::clock(int instance, const std::string& shown) const {
    const std::string next = clock_of(instance) + ".next";  // the service never reads half a file
    if (!(std::ofstream(next) << shown << '\n' << std::flush)) throw std::runtime_error("a clock can't be set");
    std::filesystem::rename(next, clock_of(instance));
}

std::int64_t Services::dated_beside(int instance) const {
    const auto& to = instances_.at(static_cast<std::size_t>(instance)).endpoint;
    const auto result = shop::call(to, "GET", "/", {}, {}, options_.start_timeout);
    if (!result.reply) throw std::runtime_error("an instance doesn't tell the time: " + result.why);
    std::tm shown{};
    if (::strptime(std::string(result.reply->header("Date")).c_str(), "%a, %d %b %Y %H:%M:%S GMT", &shown) == nullptr)
        throw std::runtime_error("an instance dates its answers '" + std::string(result.reply->header("Date")) + "'");
    return ::timegm(&shown) - std::time(nullptr);
}

bool Services::allows_corrections(const proof::KeyHistory& history) const {
    if (options_.gateway) return true;  // the default of `credential-bound`
    return history.atomic;
}

void Services::reload(int number) {
    gateways_.value().reload(number, instance(number), options_.start_timeout);
    if (const auto broken = target_.asked(number).broken; broken > 0)
        throw std::runtime_error("gateway " + std::to_string(number) + " was not killed, but left " +
                                 std::to_string(broken) + " requests without a response");
}

int Services::start(int instance, const std::string& claim, const std::string& die_at) {
    if (gateways_) {
        auto started = gateways_->start(instance, options_.start_timeout);
        target_.moved(instance, started.running.endpoint, started.admin);
        instances_.at(static_cast<std::size_t>(instance)) = std::move(started.running);
        return 0;
    }
    const Islands* const islands = engines_.islands();
    const std::string host = islands == nullptr ? "127.0.0.1" : Islands::address(instance);
    std::vector<std::string> command = with_start_ledger(papers().starts);
    if (options_.clocks) {
        const auto faketime = with_faketime(clock_of(instance));
        command.insert(command.end(), faketime.begin(), faketime.end());
    }
    const auto& [program, arguments] = release(instance);
    const std::vector<std::string> service = {program.empty() ? shop::beside_me("nebis-torture-service") : program,
                                              "--listen",
                                              host + ":0",
                                              "--bank",
                                              "127.0.0.1:" + std::to_string(bank_.endpoint.port),
                                              "--config",
                                              config_file(),
                                              "--claim",
                                              claim,
                                              "--diary",
                                              diary_of(instance)};
    command.insert(command.end(), service.begin(), service.end());
    const auto& engines = engines_.arguments();
    command.insert(command.end(), engines.begin(), engines.end());
    command.insert(command.end(), options_.more.begin(), options_.more.end());
    command.insert(command.end(), arguments.begin(), arguments.end());
    if (!die_at.empty()) command.insert(command.end(), {"--die-at", die_at});
    const std::string log = folder_ / ("instance" + std::to_string(instance) + ".log");
    auto& slot = instances_.at(static_cast<std::size_t>(instance));
    // As a supervisor does: a start that finds the file locked for longer than it waits (the other instance is stopped
    // inside a transaction, or the disk is slow) is tried again; any other failure is a finding.
    int again = 0;
    for (const auto until = std::chrono::steady_clock::now() + options_.start_timeout;; ++again) {
        try {
            std::optional<Islands::Visit> visit;
            if (islands != nullptr) visit.emplace(*islands, instance);
            slot = shop::launch(command, log, options_.start_timeout);
            break;
        } catch (const std::runtime_error& error) {
            const bool locked = std::string_view(error.what()).find("database is locked") != std::string_view::npos;
            if (!locked || std::chrono::steady_clock::now() > until) throw;
        }
    }
    if (options_.clocks) unlink_faketime(slot.child.pid());
    slot.endpoint.host = host;
    target_.moved(instance, slot.endpoint);
    return again;
}

}  // namespace nebis::torture
