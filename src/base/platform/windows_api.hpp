// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <windows.h>

#include <string>
#include <string_view>
#include <system_error>

/// What the windows_*.cpp files share.
namespace nebis::platform {

/// Invalid sequences become U+FFFD, here and in `to_utf8`.
inline std::wstring to_wide(std::string_view text) {
    std::wstring wide(text.size(), L'\0');
    wide.resize(MultiByteToWideChar(CP_UTF8, 0, text.data(), static_cast<int>(text.size()), wide.data(),
                                    static_cast<int>(wide.size())));
    return wide;
}

inline std::string to_utf8(std::wstring_view wide) {
    std::string text(3 * wide.size(), '\0');
    text.resize(WideCharToMultiByte(CP_UTF8, 0, wide.data(), static_cast<int>(wide.size()), text.data(),
                                    static_cast<int>(text.size()), nullptr, nullptr));
    return text;
}

/// The last error as a std::errc, because the system's own messages are not UTF-8.
inline std::error_code last_error() noexcept {
    const auto condition = std::system_category().default_error_condition(static_cast<int>(GetLastError()));
    if (condition && condition.category() == std::generic_category()) return {condition.value(), condition.category()};
    return std::make_error_code(std::errc::io_error);
}

class Handle {
public:
    explicit Handle(HANDLE handle) : handle_(handle) {}
    ~Handle() {
        if (*this) CloseHandle(handle_);
    }
    Handle(const Handle&) = delete;
    Handle& operator=(const Handle&) = delete;
    explicit operator bool() const noexcept { return handle_ != nullptr && handle_ != INVALID_HANDLE_VALUE; }
    HANDLE get() const noexcept { return handle_; }

private:
    HANDLE handle_;
};

}  // namespace nebis::platform
