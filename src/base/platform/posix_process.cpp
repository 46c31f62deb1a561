// SPDX-License-Identifier: Apache-2.0
#include "base/platform/process.hpp"
#include "base/platform/program_name.hpp"
#include "base/platform/variant.hpp"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/random.h>
#include <unistd.h>
#ifdef __APPLE__
#include <crt_externs.h>
#endif

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <ctime>

namespace nebis::platform {

std::string host_name() {
    char host[64] = "host";
    (void)::gethostname(host, sizeof(host) - 1);
    return host;
}

std::uint32_t process_id() noexcept { return static_cast<std::uint32_t>(::getpid()); }

std::string program_name() {
#ifdef __APPLE__
    return ::getprogname();
#else
    return program_invocation_short_name;
#endif
}

std::string user_label() { return std::to_string(::geteuid()); }

std::vector<std::string> environment() {
#ifdef __APPLE__
    char** const environ = *_NSGetEnviron();  // a library cannot link to the variable
#endif
    std::vector<std::string> variables;
    for (char** variable = environ; variable && *variable; ++variable) variables.emplace_back(*variable);
    return variables;
}

std::optional<std::string> environment_variable(const std::string& name) {
    if (const char* value = std::getenv(name.c_str())) return value;
    return std::nullopt;
}

bool system_random(std::span<unsigned char> out) noexcept {
    while (!out.empty()) {
#ifdef NEBIS_LINUX_CALLS
        const ssize_t got = ::getrandom(out.data(), out.size(), 0);
#else
        const std::size_t size = std::min<std::size_t>(out.size(), 256);  // the limit of getentropy
        const ssize_t got = ::getentropy(out.data(), size) == 0 ? static_cast<ssize_t>(size) : -1;
#endif
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return false;
        out = out.subspan(static_cast<std::size_t>(got));
    }
    return true;
}

std::chrono::seconds local_utc_offset(std::chrono::sys_seconds time) noexcept {
    ::tzset();  // `localtime_r` alone would not notice that the machine's zone has changed
    const std::time_t since_epoch = time.time_since_epoch().count();
    std::tm parts{};
    return std::chrono::seconds{::localtime_r(&since_epoch, &parts) ? parts.tm_gmtoff : 0};
}

// A pipe that polls as writable accepts PIPE_BUF bytes at once. On Linux a line is shorter than that, so the lines of
// several processes on one pipe do not mix.
bool write_line(int descriptor, std::string_view line, std::chrono::steady_clock::time_point deadline) {
    using namespace std::chrono;
    while (!line.empty()) {
        const auto left = duration_cast<milliseconds>(deadline - steady_clock::now()).count();
        pollfd wait{.fd = descriptor, .events = POLLOUT, .revents = 0};
        const int ready = left <= 0 ? 0 : ::poll(&wait, 1, static_cast<int>(left));
        if (ready < 0 && errno == EINTR) continue;
        // POLLNVAL is left to `write`, because macOS also reports it for devices that it cannot poll.
        if (ready <= 0 || (wait.revents & (POLLERR | POLLHUP)) != 0) return false;
        const ssize_t written = ::write(descriptor, line.data(), std::min<std::size_t>(line.size(), PIPE_BUF));
        if (written < 0 && (errno == EINTR || errno == EAGAIN)) continue;
        if (written < 0) return false;
        line.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

void block_broken_pipe_signal() noexcept {
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
}

}  // namespace nebis::platform
