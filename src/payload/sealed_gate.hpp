// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"
#include "payload/sealer.hpp"

#include <memory>

namespace nebis::payload {

/// Wraps a gate so that its cached results are sealed. A result that cannot be opened (unknown key, or altered data) is
/// evicted and treated as a cache miss, because the store still has it. An in-process gate is returned unwrapped.
std::shared_ptr<Gate> sealed(std::shared_ptr<Gate> gate, std::shared_ptr<const Sealer> sealing);

}  // namespace nebis::payload
