// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"

#include <span>
#include <string>

namespace nebis::config {

/// One error or warning about a configuration.
struct Diagnostic {
    Location at;
    std::string what;
    std::string hint;

    std::string text() const;  ///< "nebis.yaml:12:5: what (hint)"
};

/// `to_error` combines the faults into one error, one per line. It lists at most `most_faults` and counts the rest.
/// Its code is "store-url" if a fault comes from a data source's URL that the program has passed in `sets`.
constexpr std::size_t most_faults = 20;
Error to_error(std::span<const Diagnostic> faults);

}  // namespace nebis::config
