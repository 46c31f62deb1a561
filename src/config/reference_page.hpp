// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

#include <string>

/// Generates the reference pages from the key and metric tables. Golden tests compare them with the committed files.
namespace nebis::config {

/// docs/reference/configuration.md, including the keys that `drivers` declare.
std::string reference_page(const Drivers& drivers);

/// docs/nebis.schema.json (JSON Schema 2020-12), which editors use to validate a configuration.
std::string json_schema(const Drivers& drivers);

/// docs/reference/metrics.md.
std::string metrics_page();

}  // namespace nebis::config
