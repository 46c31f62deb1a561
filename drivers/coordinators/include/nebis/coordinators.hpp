// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace nebis {
struct Drivers;
}

namespace nebis::coordinators {

/// Declares the keys under `coordinators`, and adds the loader that turns each entry into the `TransactionHooks` of the
/// same name. `standard_drivers()` does this.
void add_to(Drivers& drivers);

}  // namespace nebis::coordinators
