// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "payload/sealer.hpp"

#include <memory>

namespace nebis::payload {

/// Wraps any store so that bodies are sealed when written and opened when read. A body that cannot be opened is an
/// error for its row only. Without keys, the wrapper only reports sealed bodies as errors, so they are never replayed.
std::shared_ptr<Store> sealed(std::shared_ptr<Store> store, std::shared_ptr<const Sealer> sealing);

/// The driver's store inside a `sealed` wrapper, or `store` itself if it is not wrapped.
const Store& without_seals(const Store& store) noexcept;

}  // namespace nebis::payload
