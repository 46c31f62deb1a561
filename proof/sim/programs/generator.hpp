// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dice.hpp"
#include "program.hpp"

namespace nebis::sim::programs {

/// Draws a program with about `size` calls in its text. It declares its steps truthfully: nothing depends on an
/// optional step, and an independent step depends neither on another one nor on the flag.
Block generate(Dice dice, int size, bool may_read_flag);

}  // namespace nebis::sim::programs
