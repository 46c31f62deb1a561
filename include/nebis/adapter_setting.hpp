// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace nebis {

class Engine;

/// Returns a setting of `Drivers::adapter_keys` as the engine was opened with it: one item for a scalar, with numbers
/// in their base unit, and none if it was not written. Unlike `Engine::setting`, it also returns secrets.
std::vector<std::string> adapter_setting(const Engine& engine, std::string_view path);

}  // namespace nebis
