// SPDX-License-Identifier: Apache-2.0
#include "wire_fixture.hpp"

#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <thread>

namespace {
std::atomic<int> ports_ended = 0;
std::atomic<bool> refuses_filters = false;  ///< as newer kernels do for an ordinary user
}  // namespace

extern "C" int __real_close(int file);

/// Between a server's last look for clients and the end of its port lie microseconds, which hardly anybody hits. Here
/// they last long enough for everybody to try: the linker leads all calls of `close` to this.
extern "C" int __wrap_close(int file) {
    const int error = errno;
    int listens = 0;
    socklen_t size = sizeof listens;
    if (::getsockopt(file, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == 0 && listens != 0) {
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
        ports_ended.fetch_add(1);
    }
    errno = error;
    return __real_close(file);
}

extern "C" int __real_setsockopt(int file, int level, int name, const void* value, socklen_t size);

extern "C" int __wrap_setsockopt(int file, int level, int name, const void* value, socklen_t size) {
    if (refuses_filters && level == SOL_SOCKET && name == SO_ATTACH_FILTER) {
        errno = EPERM;
        return -1;
    }
    return __real_setsockopt(file, level, name, value, size);
}

namespace nebis::http {
namespace {

using namespace std::chrono_literals;

class WireStop : public WireTest {
protected:
    /// Connects and asks as fast as it can, until the server is gone.
    void hammer(std::uint16_t port) {
        while (!gone) {
            test::HttpClient one("127.0.0.1", port, 20ms);  // unheard, the system would try again after a second
            const auto began = std::chrono::steady_clock::now();
            if (!one.connect()) continue;
            connected.fetch_add(1);
            const bool sent = one.send("POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx");
            const bool in_time = std::chrono::steady_clock::now() - began < 1s;  // a stopping server waits no longer
            const auto reply = sent ? one.read(20s) : std::nullopt;
            if (reply ? reply->status == 200 : !in_time && one.closed()) continue;
            const std::lock_guard lock(mutex);
            unanswered.push_back(reply ? std::to_string(reply->status) : one.error());
        }
    }

    std::atomic<bool> gone = false;
    std::atomic<int> connected = 0;
    std::mutex mutex;
    std::vector<std::string> unanswered;  ///< what they met instead
};

TEST_F(WireStop, fault_8_whoever_could_connect_is_answered) {
    constexpr int rounds = 30;
    const int ended_before = ports_ended;
    for (int round = 0; round < rounds; ++round) {
        refuses_filters = round % 2 == 0;
        start();
        gone = false;
        const int before = connected;
        std::vector<std::jthread> clients;
        for (int i = 0; i < 8; ++i) clients.emplace_back([this, port = wire->port()] { hammer(port); });
        EXPECT_TRUE(eventually([&] { return connected >= before + 50; }));
        wire->stop(20s);
        gone = true;
    }
    EXPECT_EQ(ports_ended, ended_before + rounds) << "the moment was too short to be hit";
    EXPECT_TRUE(unanswered.empty()) << unanswered.size() << " of " << connected << ", the first: " << unanswered[0];
}

}  // namespace
}  // namespace nebis::http
