// SPDX-License-Identifier: Apache-2.0
#include "nebis/lease_advice.hpp"

#include "base/number.hpp"
#include "telemetry/lease_rule.hpp"

#include <cmath>
#include <map>
#include <optional>
#include <utility>

namespace nebis {
namespace {

using std::chrono::milliseconds;

/// One line of a scrape: name, labels and value.
struct Sample {
    std::string_view name;
    std::map<std::string, std::string, std::less<>> labels;
    double value = 0;

    std::string_view label(std::string_view of) const {
        const auto at = labels.find(of);
        return at == labels.end() ? std::string_view() : std::string_view(at->second);
    }
};

/// Parses a number in the Prometheus text format.
std::optional<double> number(std::string_view text) {
    if (text == "+Inf") return HUGE_VAL;
    if (text.starts_with('+')) text.remove_prefix(1);
    return base::parse_number<double>(text);
}

/// Returns the text before `mark`, and removes it and `mark` from `from`.
std::optional<std::string_view> take_to(std::string_view& from, char mark) {
    const auto at = from.find(mark);
    if (at == std::string_view::npos) return std::nullopt;
    const auto taken = from.substr(0, at);
    from.remove_prefix(at + 1);
    return taken;
}

void skip_blanks(std::string_view& text) {
    while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
}

/// Reads a label value, from after its opening quote through the closing one.
std::optional<std::string> quoted(std::string_view& from) {
    std::string value;
    for (std::size_t i = 0; i < from.size(); ++i) {
        if (from[i] == '"') {
            from.remove_prefix(i + 1);
            return value;
        }
        if (from[i] == '\\') {
            if (++i == from.size()) return std::nullopt;
            value += from[i] == 'n' ? '\n' : from[i];
        } else {
            value += from[i];
        }
    }
    return std::nullopt;
}

/// Reads the labels, from after the opening brace through the closing one.
bool read_labels(std::string_view& line, Sample& into) {
    for (;;) {
        skip_blanks(line);
        if (line.starts_with('}')) {
            line.remove_prefix(1);
            return true;
        }
        const auto name = take_to(line, '=');
        if (!name || !line.starts_with('"')) return false;
        line.remove_prefix(1);
        auto value = quoted(line);
        if (!value) return false;
        into.labels.insert_or_assign(std::string(*name), *std::move(value));
        skip_blanks(line);
        if (line.starts_with(',')) line.remove_prefix(1);
    }
}

std::optional<Sample> read_sample(std::string_view line) {
    Sample sample;
    const auto end = line.find_first_of("{ \t");
    if (end == std::string_view::npos || end == 0) return std::nullopt;
    sample.name = line.substr(0, end);
    line.remove_prefix(end);
    if (line.starts_with('{')) {
        line.remove_prefix(1);
        if (!read_labels(line, sample)) return std::nullopt;
    }
    skip_blanks(line);
    const auto value = number(line.substr(0, line.find_first_of(" \t")));  // a timestamp may follow
    if (!value) return std::nullopt;
    sample.value = *value;
    return sample;
}

/// The scraped values of one operation.
struct Measured {
    telemetry::Cumulative handlers;
    std::optional<milliseconds> lease;
};

std::uint64_t count_of(double value) { return value > 0 && value < 1e18 ? static_cast<std::uint64_t>(value) : 0; }

void add(const Sample& sample, std::map<std::string, Measured, std::less<>>& to) {
    const std::string_view operation = sample.label("operation");
    if (operation.empty()) return;
    if (sample.name == "nebis_handler_duration_seconds_bucket") {
        if (const auto bound = number(sample.label("le")))
            to[std::string(operation)].handlers[*bound] += count_of(sample.value);
    } else if (sample.name == "nebis_lease_seconds") {
        if (!(sample.value >= 0 && sample.value < 1e9)) return;
        const milliseconds lease(std::llround(sample.value * 1e3));
        auto& known = to[std::string(operation)].lease;
        known = known ? std::min(*known, lease) : lease;
    }
}

}  // namespace

Result<std::vector<LeaseAdvice>> lease_advice(std::string_view scrape) {
    std::map<std::string, Measured, std::less<>> measured;
    for (std::size_t number = 1; !scrape.empty(); ++number) {
        std::string_view line = scrape.substr(0, scrape.find('\n'));
        scrape.remove_prefix(std::min(scrape.size(), line.size() + 1));
        if (line.ends_with('\r')) line.remove_suffix(1);
        skip_blanks(line);
        if (line.empty() || line.starts_with('#')) continue;
        const auto sample = read_sample(line);
        if (!sample)
            return Error(ErrorKind::misconfigured,
                         "line " + std::to_string(number) + " is not in the Prometheus text format", {},
                         "pass the output of /metrics unchanged");
        add(*sample, measured);
    }
    std::vector<LeaseAdvice> all;
    for (const auto& [operation, one] : measured) {
        if (!one.lease) continue;  // no verdict is possible without nebis_lease_seconds
        all.push_back(telemetry::advise_lease(one.handlers, *one.lease));
        all.back().operation = operation;
    }
    return all;
}

}  // namespace nebis
