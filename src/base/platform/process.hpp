// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The process and its machine. All text is UTF-8.
namespace nebis::platform {

/// At most 63 bytes.
std::string host_name();
std::uint32_t process_id() noexcept;
/// The user as whom this process runs: a number, or a name on Windows.
std::string user_label();

/// Every variable, as "NAME=value".
std::vector<std::string> environment();
std::optional<std::string> environment_variable(const std::string& name);

/// Fills `out` from the system's secure generator.
bool system_random(std::span<unsigned char> out) noexcept;

/// How far the machine's time zone is ahead of UTC at `time`.
std::chrono::seconds local_utc_offset(std::chrono::sys_seconds time) noexcept;

/// Writes a log line. Returns false if the reader is gone, or has not taken it by `deadline`.
bool write_line(int descriptor, std::string_view line, std::chrono::steady_clock::time_point deadline);

/// Makes this thread's writes to a closed pipe fail instead of ending the process.
void block_broken_pipe_signal() noexcept;

}  // namespace nebis::platform
