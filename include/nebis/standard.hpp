// SPDX-License-Identifier: Apache-2.0
#pragma once

/// The standard headers that most Nebis headers need.
#include <chrono>      // IWYU pragma: export
#include <functional>  // IWYU pragma: export
#include <memory>      // IWYU pragma: export
