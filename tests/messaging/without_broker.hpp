// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"
#include "nebis/starter.hpp"
#include "support/temporary_folder.hpp"

namespace nebis::test {

/// An engine on a SQLite file in `folder`. `settings` are further entries of `nebis.idempotent`, as in a YAML flow map.
/// It has no lock, which would be released after the answer and so could delay an immediate retry.
inline Result<Engine> sqlite_engine(const TemporaryFolder& folder, const std::string& settings = {}) {
    return Engine::make({.drivers = standard_drivers(),
                         .configuration = "nebis: {idempotent: {datasources: {primary: {driver: sqlite, path: " +
                                          folder.file("nebis.db") + ", create-schema: true}}, lock: {driver: none}, " +
                                          settings + "}}",
                         .log = [](const std::string&) {}});
}

}  // namespace nebis::test
