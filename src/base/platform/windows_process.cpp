// SPDX-License-Identifier: Apache-2.0
#include "base/platform/process.hpp"
#include "base/platform/program_name.hpp"
#include "base/platform/windows_api.hpp"

#include <bcrypt.h>
#include <io.h>

#include <array>
#include <ctime>
#include <cwchar>
#include <filesystem>
#include <memory>

namespace nebis::platform {
namespace {

/// An engine's threads may outlive nebis_close, so the library is never unloaded.
[[gnu::constructor]] void pin_library() {
    HMODULE module = nullptr;
    GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_PIN | GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS,
                       reinterpret_cast<LPCWSTR>(&pin_library), &module);
}

void CALLBACK cancel_write(void* thread, BOOLEAN) { CancelSynchronousIo(thread); }

}  // namespace

std::string host_name() {
    std::array<wchar_t, 256> name{};
    DWORD size = name.size();
    if (!GetComputerNameExW(ComputerNameDnsHostname, name.data(), &size)) return "host";
    return to_utf8(name.data());
}

std::uint32_t process_id() noexcept { return GetCurrentProcessId(); }

std::string program_name() {
    std::wstring path(UNICODE_STRING_MAX_CHARS, L'\0');
    path.resize(GetModuleFileNameW(nullptr, path.data(), static_cast<DWORD>(path.size())));
    return to_utf8(std::filesystem::path(path).stem().native());
}

std::string user_label() {
    std::array<wchar_t, 257> name{};
    DWORD size = name.size();
    return GetUserNameW(name.data(), &size) ? to_utf8(name.data()) : "(unknown)";
}

std::vector<std::string> environment() {
    const std::unique_ptr<wchar_t, decltype(&FreeEnvironmentStringsW)> block(GetEnvironmentStringsW(),
                                                                             FreeEnvironmentStringsW);
    if (!block) throw std::bad_alloc();
    std::vector<std::string> variables;
    for (const wchar_t* variable = block.get(); *variable != 0; variable += std::wcslen(variable) + 1)
        variables.push_back(to_utf8(variable));
    return variables;
}

std::optional<std::string> environment_variable(const std::string& name) {
    const std::wstring wide = to_wide(name);
    const DWORD size = GetEnvironmentVariableW(wide.c_str(), nullptr, 0);  // with the terminating zero
    if (size == 0) return std::nullopt;
    std::wstring value(size, L'\0');
    GetEnvironmentVariableW(wide.c_str(), value.data(), size);
    return to_utf8(value.c_str());
}

bool system_random(std::span<unsigned char> out) noexcept {
    return BCryptGenRandom(nullptr, out.data(), static_cast<ULONG>(out.size()), BCRYPT_USE_SYSTEM_PREFERRED_RNG) == 0;
}

std::chrono::seconds local_utc_offset(std::chrono::sys_seconds time) noexcept {
    _tzset();
    const __time64_t since_epoch = time.time_since_epoch().count();
    std::tm parts{};
    return std::chrono::seconds{_localtime64_s(&parts, &since_epoch) == 0 ? _mkgmtime64(&parts) - since_epoch : 0};
}

// An inherited pipe or console cannot be polled, so a timer cancels a write that is still blocked at the deadline.
bool write_line(int descriptor, std::string_view line, std::chrono::steady_clock::time_point deadline) {
    using namespace std::chrono;
    constexpr DWORD repeat_millis = 50;  // the first try may come before the write
    const auto left = duration_cast<milliseconds>(deadline - steady_clock::now()).count();
    const auto output = reinterpret_cast<HANDLE>(_get_osfhandle(descriptor));
    DWORD mode = 0;
    const std::wstring for_console = GetConsoleMode(output, &mode) ? to_wide(line) : std::wstring();
    const Handle thread(OpenThread(THREAD_TERMINATE, FALSE, GetCurrentThreadId()));
    HANDLE timer = nullptr;
    if (left <= 0 || !thread ||
        !CreateTimerQueueTimer(&timer, nullptr, cancel_write, thread.get(), static_cast<DWORD>(left), repeat_millis, 0))
        return false;
    DWORD written = 0;
    const bool complete =
        for_console.empty()
            ? WriteFile(output, line.data(), static_cast<DWORD>(line.size()), &written, nullptr) &&
                  written == line.size()
            : WriteConsoleW(output, for_console.data(), static_cast<DWORD>(for_console.size()), &written, nullptr) != 0;
    DeleteTimerQueueTimer(nullptr, timer, INVALID_HANDLE_VALUE);  // waits for a running callback
    return complete;
}

void block_broken_pipe_signal() noexcept {}  // Windows has no such signal

}  // namespace nebis::platform
