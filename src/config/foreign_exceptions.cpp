// SPDX-License-Identifier: Apache-2.0
#include "config/foreign_exceptions.hpp"

namespace nebis::config {

std::string cpp_spelling(std::string_view type) {
    std::string spelled;
    for (const char c : type) {
        if (c == '.' || c == '$')
            spelled += "::";
        else
            spelled += c;
    }
    return spelled;
}

void adopt_foreign_exceptions(std::string_view key, Value& value, const Location& at,
                              std::vector<Diagnostic>& warnings) {
    if (!key.ends_with("-exceptions")) return;
    std::vector<std::string> kept;
    for (const std::string& type : value.items) {
        if (key == "retryable-exceptions" && leaves_outcome_open(type))
            warnings.push_back({at,
                                "'" + type.substr(0, 200) +
                                    "' does not show whether the effect happened, so it leaves the record UNKNOWN",
                                "remove it from retryable-exceptions; on-unknown: retry runs such requests again"});
        else
            kept.push_back(cpp_spelling(type));
    }
    value = Value(std::move(kept));
}

}  // namespace nebis::config
