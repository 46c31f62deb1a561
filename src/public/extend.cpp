// SPDX-License-Identifier: Apache-2.0
#include "nebis/extend.hpp"

namespace nebis {

Result<void> TransactionRunner::check_steps(const Store& /*store*/) const {
    return Error(ErrorKind::misconfigured, "its kind of transaction cannot wait for a step", {},
                 "use a blocking transaction, or call the steps outside one and write the rows in an atomic step");
}

Drivers::Drivers() = default;
Drivers::Drivers(const Drivers&) = default;
Drivers::Drivers(Drivers&&) noexcept = default;
Drivers& Drivers::operator=(const Drivers&) = default;
Drivers& Drivers::operator=(Drivers&&) noexcept = default;
Drivers::~Drivers() = default;

}  // namespace nebis
