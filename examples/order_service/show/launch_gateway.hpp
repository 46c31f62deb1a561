// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "launch.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

namespace shop {

struct RunningGateway {
    Running running;
    Endpoint admin;  ///< port 0 without `--admin`
};

/// The gateway ended with the exit code for a port that is in use or a store that is unavailable.
class GatewayUnavailable : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Starts `nebis gateway` from this program's folder, appends its stderr to `log`, and waits until it listens.
/// **Errors**: throws, with what the gateway logged, if it ends or does not listen in time.
RunningGateway launch_gateway(const std::vector<std::string>& arguments, const std::filesystem::path& log,
                              std::chrono::milliseconds timeout = std::chrono::seconds(30));

/// Returns the current size of a log, or 0 if it does not exist.
std::uintmax_t log_size(const std::filesystem::path& log);
/// Returns what a log holds after its first `offset` bytes.
std::string log_after(const std::filesystem::path& log, std::uintmax_t offset);

}  // namespace shop
