// SPDX-License-Identifier: Apache-2.0
#pragma once

#if __cplusplus <= 201703L
// Unlike #error, a missing file ends the compilation, so this is the only message.
#define NEBIS_NEEDS_CXX20 "nebis needs C++20: compile this file with -std=c++20, or use the C API in nebis/nebis.h"
#include NEBIS_NEEDS_CXX20
#endif

// Only an installed Nebis has this header.
#if __has_include("detail/boost_version.hpp")
#include "detail/boost_version.hpp"
#endif

/// The standard headers that most Nebis headers need.
#include <chrono>      // IWYU pragma: export
#include <functional>  // IWYU pragma: export
#include <memory>      // IWYU pragma: export
