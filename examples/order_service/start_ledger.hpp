// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fcntl.h>
#include <sys/uio.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string_view>

/// The audits count attempts whose handler never started. If this environment variable names a file, each handler first
/// appends the line `FENCING-TOKEN TRACE-ID` to it. A trace id contains the key, so use this only with test data.
/// Each line begins with a tab, because `kill -9` can cut a write short at the end of a memory page. Readers ignore
/// what precedes a line's last tab.
namespace shop {

inline constexpr const char* start_ledger_variable = "SHOP_START_LEDGER";

/// Returns -1 if the variable is not set. Ends the process if the file cannot be opened.
inline int open_start_ledger() noexcept {
    const char* const path = std::getenv(start_ledger_variable);  // NOLINT(concurrency-mt-unsafe): before main
    if (path == nullptr) return -1;
    const int file = ::open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0) {
        std::perror(path);
        std::abort();
    }
    return file;
}

/// Opened at start-up, because the torture later takes away the process's memory and descriptors.
inline const int start_ledger = open_start_ledger();

/// The line is written with one system call, so it survives `kill -9`. A failed write ends the process, because the
/// audit would otherwise count a handler that ran as never started.
inline void record_start(std::uint64_t fencing_token, std::string_view trace_id) noexcept {
    if (start_ledger < 0) return;
    std::array<char, 24> token{'\t'};
    char* const end = std::to_chars(token.data() + 1, token.data() + token.size() - 1, fencing_token).ptr;
    *end = ' ';
    char newline = '\n';
    const std::array<iovec, 3> line{{{token.data(), static_cast<std::size_t>(end + 1 - token.data())},
                                     {const_cast<char*>(trace_id.data()), trace_id.size()},
                                     {&newline, 1}}};
    const auto size = static_cast<ssize_t>(line[0].iov_len + trace_id.size() + 1);
    if (::writev(start_ledger, line.data(), line.size()) != size) std::abort();
}

}  // namespace shop
