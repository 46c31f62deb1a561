// SPDX-License-Identifier: Apache-2.0
#include "nebis/trial.hpp"

#include "runtime/engine/core.hpp"

#include <utility>

namespace nebis {

Result<Engine> open_trial_engine(const Configuration& configuration, const Drivers& drivers) {
    config::Settings settings = configuration.settings();
    settings.reporting.admin_tables = false;
    settings.reporting.canary = false;
    settings.key_rule_guard = false;
    settings.is_trial = true;
    settings.scheduler.enabled = false;
    auto core = runtime::Core::make({.drivers = drivers, .log = [](const std::string&) {}}, std::move(settings));
    if (!core) return std::move(core).error();
    return Engine(*std::move(core));
}

}  // namespace nebis
