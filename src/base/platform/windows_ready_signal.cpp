// SPDX-License-Identifier: Apache-2.0
#include "base/platform/ready_signal.hpp"
#include "base/platform/windows_api.hpp"

#include <algorithm>
#include <climits>
#include <cstdint>

namespace nebis::platform {

ReadySignal::ReadySignal() {
    const HANDLE event = CreateEventW(nullptr, /*bManualReset=*/TRUE, /*bInitialState=*/FALSE, nullptr);
    if (event == nullptr) throw std::system_error(last_error());
    watched_ = written_ = HandleToLong(event);
}

ReadySignal::~ReadySignal() { CloseHandle(LongToHandle(watched_)); }

void ReadySignal::set() noexcept { SetEvent(LongToHandle(written_)); }
void ReadySignal::clear() noexcept { ResetEvent(LongToHandle(watched_)); }

bool ReadySignal::wait(int descriptor, std::chrono::milliseconds timeout) noexcept {
    const auto millis = static_cast<DWORD>(std::clamp<std::int64_t>(timeout.count(), 0, INT_MAX));
    return WaitForSingleObject(LongToHandle(descriptor), millis) == WAIT_OBJECT_0;
}

}  // namespace nebis::platform
