// SPDX-License-Identifier: Apache-2.0
#include "process/notice.hpp"

#include "base/platform/process.hpp"

#include <unistd.h>

#include <chrono>
#include <new>
#include <string>

namespace nebis::gateway {

void print_notice(std::string_view text, std::string_view value) noexcept {
    try {
        const std::string line = std::string("nebis gateway: ").append(text).append(value).append("\n");
        (void)platform::write_line(STDERR_FILENO, line, std::chrono::steady_clock::now() + std::chrono::seconds(1));
    } catch (const std::bad_alloc&) {  // the line is dropped
    }
}

}  // namespace nebis::gateway
