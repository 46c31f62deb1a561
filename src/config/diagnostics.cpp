// SPDX-License-Identifier: Apache-2.0
#include "config/diagnostics.hpp"

#include <algorithm>

namespace nebis::config {

std::string Location::text() const {
    if (line == 0) return source;
    return source + ":" + std::to_string(line) + ":" + std::to_string(column);
}

std::string Diagnostic::text() const {
    auto out = at.text();
    out += (out.empty() ? "" : ": ") + what;
    if (!hint.empty()) out += " (" + hint + ")";
    return out;
}

namespace {

Error joined_faults(std::span<const Diagnostic> faults) {
    if (faults.size() == 1) {
        auto where = faults[0].at.text();
        return {ErrorKind::misconfigured, where + (where.empty() ? "" : ": ") + faults[0].what, {}, faults[0].hint};
    }
    std::string text = std::to_string(faults.size()) + " errors in the configuration";
    for (const auto& fault : faults.subspan(0, std::min(faults.size(), most_faults))) text += "\n" + fault.text();
    if (faults.size() > most_faults) text += "\n… and " + std::to_string(faults.size() - most_faults) + " more";
    return {ErrorKind::misconfigured, std::move(text)};
}

bool is_in_store_url(const Diagnostic& fault) {
    return fault.at.source.starts_with("--set datasources.") && fault.at.source.ends_with(".url");
}

}  // namespace

Error to_error(std::span<const Diagnostic> faults) {
    if (std::ranges::any_of(faults, is_in_store_url)) return joined_faults(faults).with_code("store-url");
    return joined_faults(faults);
}

}  // namespace nebis::config
