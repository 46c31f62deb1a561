// SPDX-License-Identifier: Apache-2.0
#pragma once

/// The main header. Include `nebis/describe.hpp` for described structs, and the headers of the drivers that you use.
#include "nebis/abandoned.hpp"  // IWYU pragma: export
#include "nebis/answer.hpp"     // IWYU pragma: export
#include "nebis/codec.hpp"      // IWYU pragma: export
#include "nebis/engine.hpp"     // IWYU pragma: export
#include "nebis/error.hpp"      // IWYU pragma: export
#include "nebis/execution.hpp"  // IWYU pragma: export
#include "nebis/extend.hpp"     // IWYU pragma: export
#include "nebis/policy.hpp"     // IWYU pragma: export
#include "nebis/refusals.hpp"   // IWYU pragma: export
#include "nebis/request.hpp"    // IWYU pragma: export
#include "nebis/step.hpp"       // IWYU pragma: export
