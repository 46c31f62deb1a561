// SPDX-License-Identifier: Apache-2.0
#include "base/platform/ready_signal.hpp"
#include "base/platform/variant.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#ifdef NEBIS_LINUX_CALLS
#include <sys/eventfd.h>
#endif

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <system_error>

namespace nebis::platform {

ReadySignal::ReadySignal() {
#ifdef NEBIS_LINUX_CALLS
    watched_ = written_ = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (watched_ < 0) throw std::system_error(errno, std::generic_category());
#else
    std::array<int, 2> ends{};
    if (::pipe(ends.data()) != 0) throw std::system_error(errno, std::generic_category());
    for (const int end : ends) {
        ::fcntl(end, F_SETFD, FD_CLOEXEC);
        ::fcntl(end, F_SETFL, O_NONBLOCK);
    }
    watched_ = ends[0];
    written_ = ends[1];
#endif
}

ReadySignal::~ReadySignal() {
    ::close(watched_);
    if (written_ != watched_) ::close(written_);
}

void ReadySignal::set() noexcept {
    const std::uint64_t count = 1;
    [[maybe_unused]] const auto size = ::write(written_, &count, sizeof count);
}

void ReadySignal::clear() noexcept {
    std::uint64_t count = 0;
    [[maybe_unused]] const auto size = ::read(watched_, &count, sizeof count);
}

bool ReadySignal::wait(int descriptor, std::chrono::milliseconds timeout) noexcept {
    pollfd readable{.fd = descriptor, .events = POLLIN, .revents = 0};
    return ::poll(&readable, 1, static_cast<int>(std::clamp<std::int64_t>(timeout.count(), 0, INT_MAX))) > 0;
}

}  // namespace nebis::platform
