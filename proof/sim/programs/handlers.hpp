// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/abandoned.hpp"
#include "world.hpp"

/// The application's code. `engine` must outlive what these functions return.
namespace nebis::sim::programs {

/// Runs the generated program of the request's key.
Handler request_handler(World& world, const Engine& engine);

/// Waits, resumes or undoes by chance. It ignores unknown steps, so the engine must guard against them.
AbandonedCallback abandoned_callback(World& world, const Engine& engine);

}  // namespace nebis::sim::programs
