// SPDX-License-Identifier: Apache-2.0
#include "doctor.hpp"

#include "doctor_tables.hpp"
#include "nebis/lease_advice.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// stdout is data, stderr is talk.
namespace nebis::app {
namespace {

constexpr const char* about_doctor =
    "Examples:\n"
    "  nebis doctor --config nebis.yaml                              whether the record tables can be trusted\n"
    "  curl -s http://host:8080/metrics | nebis doctor --metrics -   whether leases are long enough\n"
    "  nebis doctor --metrics a.prom b.prom                          of two instances together\n"
    "  nebis doctor --metrics a.prom --json                          for programs\n\n"
    "Of each record table: what a start checks, the store's clock, and whether the unique key leads to every record; "
    "one\n"
    "that is damaged lets requests run twice. Reads the whole table, beside a running fleet, and changes nothing.\n"
    "Of each operation: compares its lease (lock-expire-millis) with three times the p99 of its handlers, as "
    "instances\n"
    "measured it since their start, and says what to set.\n\n"
    "Exit codes: 0 all is well, or too little was measured; 1 a key is damaged or a lease too short; 2 usage; 5 a "
    "file\n"
    "can't be read, or a table isn't as it must be; 6 the store can't be reached.";

/// A scrape of one instance is some hundred kilobytes.
constexpr std::size_t most_bytes = 64u << 20;

struct DoctorFlags {
    TableFlags tables;
    std::vector<std::string> metrics;
    bool json = false;
};

std::optional<std::string> all_of(std::istream& in) {
    std::string text;
    char part[1 << 16];
    while (in.read(part, sizeof part) || in.gcount() > 0) {
        text.append(part, static_cast<std::size_t>(in.gcount()));
        if (text.size() > most_bytes) return std::nullopt;
    }
    return text;
}

Result<std::string> read(const std::string& file) {
    std::ifstream opened;
    if (file != "-") {
        opened.open(file, std::ios::binary);
        if (!opened) return Error(ErrorKind::misconfigured, file + " can't be read");
    }
    auto text = all_of(file == "-" ? std::cin : opened);
    if (!text) return Error(ErrorKind::misconfigured, file + " is larger than 64 MiB: no scrape is");
    return *std::move(text);
}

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
        auto text = read(file);
        if (!text) return report(text.error());
        scrapes += *text;
        scrapes += '\n';
    }
    const auto advice = lease_advice(scrapes);
    if (!advice) return report(advice.error());
    if (advice->empty())
        return report(Error(ErrorKind::misconfigured, "no operation of Nebis is in it", {},
                            "give it what /metrics answers, after the service has registered its operations"));
    if (json)
        (*json)["leases"] = json_of(*advice);
    else
        print_text(*advice);
    return std::ranges::any_of(*advice, is_wrong) ? ExitCode::failed : ExitCode::done;
}

ExitCode doctor(const DoctorFlags& flags) {
    boost::json::object found;
    boost::json::object* const json = flags.json ? &found : nullptr;
    ExitCode code = ExitCode::done;
    if (!flags.tables.config.empty()) code = check_tables(flags.tables, json);
    if (!flags.metrics.empty()) code = std::max(code, check_leases(flags, json));
    if (!found.empty()) std::printf("%s\n", boost::json::serialize(found).c_str());
    return code;
}

}  // namespace

void add_doctor(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<DoctorFlags>();
    CLI::App* const command = app.add_subcommand("doctor", about_doctor);
    CLI::App* const subject = command->add_option_group("What to look at")->require_option(1, 2);
    subject->add_option("--config", flags->tables.config, "the configuration file, read as services read it");
    subject->add_option("--metrics", flags->metrics, "what instances answered at /metrics; - is standard input");
    command->add_option("--set", flags->tables.sets, "a.b=c: a setting above the file and the environment");
    command->add_option("--data-source", flags->tables.data_source, "which of its data sources")->capture_default_str();
    command->add_option("--table", flags->tables.table, "this record table alone (default: all that the file names)");
    command->add_option("--timeout-seconds", flags->tables.timeout_seconds, "give up after so long")
        ->check(CLI::Range(1, 604'800))
        ->capture_default_str();
    command->add_flag("--json", flags->json, "one JSON object on stdout");
    command->callback([flags, &code] { code = doctor(*flags); });
}

}  // namespace nebis::app
