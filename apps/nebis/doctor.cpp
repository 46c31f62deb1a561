// SPDX-License-Identifier: Apache-2.0
#include "common_flags.hpp"
#include "doctor/receipts.hpp"
#include "doctor_tables.hpp"
#include "nebis/lease_advice.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace nebis::app {
namespace {

constexpr const char* doctor_help =
    R"(Checks each record table: the start-up checks, the store's clock, and whether the unique index
finds every record. It also counts unknown outcomes and, for up to 15 seconds, stored server errors.
It reads the whole table, changes nothing, and is safe while instances run.

With --metrics, compares each operation's lease (lock-expire-millis) with three times the p99 of its
handler, and prints the value to set; it then checks tables only with --config or --data.

For a gateway's routes with receipts, it checks the middleware of each instance of the service,
and with --metrics it shows what receipts have decided.

Examples:
  nebis doctor --config nebis.yaml
  curl -s http://localhost:8080/metrics | nebis doctor --metrics -
  nebis doctor --metrics first.prom second.prom --json

Exit codes: 0 no problem, or too few measurements; 1 damaged index, lease too short, or no working
receipt middleware; 2 usage; 5 unreadable file or invalid table; 6 store unavailable.)";

/// A scrape of one instance has a few hundred kilobytes.
constexpr std::size_t max_scrape_mebibytes = 64;

struct DoctorFlags {
    CheckFlags tables;
    std::vector<std::string> metrics;
    bool json = false;
};

const char* word(LeaseAdvice::Verdict verdict) {
    switch (verdict) {
        case LeaseAdvice::Verdict::too_few: return "too few attempts";
        case LeaseAdvice::Verdict::too_short: return "TOO SHORT";
        case LeaseAdvice::Verdict::fits: return "ok";
    }
    return "?";
}

bool is_wrong(const LeaseAdvice& advice) { return advice.verdict == LeaseAdvice::Verdict::too_short; }

boost::json::array json_of(const std::vector<LeaseAdvice>& all) {
    boost::json::array leases;
    for (const LeaseAdvice& one : all) {
        boost::json::object row{{"operation", one.operation},
                                {"verdict", word(one.verdict)},
                                {"attempts", one.attempts},
                                {"lease_millis", one.lease.count()}};
        if (one.advised.count() > 0) {
            row["advised_millis"] = one.advised.count();
            if (one.p99 == LeaseAdvice::above_all)
                row["p99_millis"] = nullptr;
            else
                row["p99_millis"] = one.p99.count();
        }
        leases.push_back(std::move(row));
    }
    return leases;
}

void print_text(const std::vector<LeaseAdvice>& all) {
    const auto millis = [](auto duration) { return static_cast<long long>(duration.count()); };
    for (const LeaseAdvice& one : all) {
        std::printf("%s: %s: lease %lld ms, %llu attempts", one.operation.c_str(), word(one.verdict), millis(one.lease),
                    static_cast<unsigned long long>(one.attempts));
        if (one.advised.count() == 0)
            std::printf("\n");
        else if (one.p99 == LeaseAdvice::above_all)
            std::printf(", p99 above every bucket, advised %lld ms or more\n", millis(one.advised));
        else
            std::printf(", p99 %lld ms, advised %lld ms\n", millis(one.p99), millis(one.advised));
        if (is_wrong(one))
            std::fprintf(stderr, "set operations.%s.lock-expire-millis: %lld\n", one.operation.c_str(),
                         millis(one.advised));
    }
}

ExitCode check_leases(const DoctorFlags& flags, boost::json::object* json) {
    std::string scrapes;
    for (const std::string& file : flags.metrics) {
        auto text = read_input(file, max_scrape_mebibytes);
        if (!text) return report(text.error());
        scrapes += *text;
        scrapes += '\n';
    }
    const auto advice = lease_advice(scrapes);
    if (!advice) return report(advice.error());
    if (advice->empty())
        return report(Error(ErrorKind::misconfigured, "the metrics contain no Nebis operation", {},
                            "pass the output of /metrics, taken after the service has registered its operations"));
    if (json)
        (*json)["leases"] = json_of(*advice);
    else
        print_text(*advice);
#ifdef NEBIS_BUILD_GATEWAY
    show_receipt_results(scrapes, json);
#endif
    return std::ranges::any_of(*advice, is_wrong) ? ExitCode::failed : ExitCode::done;
}

ExitCode doctor(const DoctorFlags& flags) {
    boost::json::object found;
    boost::json::object* const json = flags.json ? &found : nullptr;
    ExitCode code = ExitCode::done;
    if (flags.metrics.empty() || !flags.tables.config.empty() || !flags.tables.data.empty()) {
        code = check_tables(flags.tables, json);
#ifdef NEBIS_BUILD_GATEWAY
        code = std::max(code, check_receipt_middleware(flags.tables, json));
#endif
    }
    if (!flags.metrics.empty()) code = std::max(code, check_leases(flags, json));
    if (!found.empty()) std::printf("%s\n", boost::json::serialize(found).c_str());
    return code;
}

}  // namespace

void add_doctor(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<DoctorFlags>();
    CLI::App* const command =
        app.add_subcommand("doctor", "Check record tables and lease lengths")->footer(doctor_help);
    add_config_flags(*command, flags->tables);
    command->add_option("--metrics", flags->metrics, "Files with the output of /metrics; - is standard input");
    add_table_flags(*command, flags->tables);
    add_timeout_flag(*command, flags->tables.timeout_seconds);
    add_output_flag(*command, flags->json);
    command->callback([flags, &code] { code = doctor(*flags); });
}

}  // namespace nebis::app
