// SPDX-License-Identifier: Apache-2.0
// The order service that dies where it is told: `--die-at point:n` ends it with SIGKILL when it passes that point for
// the n-th time; `point:n:stop` stops it there with SIGSTOP. The points are those of runtime/probe.hpp, `in-handler`,
// and `before-payment`, behind the last look at the lease.
// With `--leak` it leaks whatever it can, its settings' secrets too, so that somebody can prove to notice.
// `--records` names a store that takes payments only (parts.hpp); `--locks etcd=host:port,…` (or
// `zookeeper=…`) is what stands in front. `--diary file` is where it writes down its transactions (diary.hpp).
// Operators may purge (operators_door.hpp). With `--orders fail`, the handler of every order throws.
#include "base/failpoint.hpp"
#include "call.hpp"
#include "checkouts.hpp"
#include "diary.hpp"
#include "operators_door.hpp"
#include "order_book.hpp"
#include "parts.hpp"
#include "service.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace {

/// Takes `name value` out of the arguments; empty when it isn't there.
std::string take(std::vector<char*>& arguments, std::string_view name) {
    const auto at = std::find_if(arguments.begin(), arguments.end(), [&](const char* one) { return one == name; });
    if (at == arguments.end() || at + 1 == arguments.end()) return {};
    std::string value = *(at + 1);
    arguments.erase(at, at + 2);
    return value;
}

/// `point:n` or `point:n:stop`; empty: nowhere.
std::function<void(std::string_view)> trap_at(const std::string& trap) {
    if (trap.empty()) return [](std::string_view) {};
    const auto colon = trap.find(':');
    if (colon == std::string::npos) throw std::invalid_argument("--die-at takes point:n");
    const int signal = trap.ends_with(":stop") ? SIGSTOP : SIGKILL;
    auto left = std::make_shared<std::atomic<int>>(std::atoi(trap.c_str() + colon + 1));
    return [point = trap.substr(0, colon), left, signal](std::string_view passed) {
        // To this very thread: a signal to the process is another thread's to take, and this one would go on meanwhile.
        if (passed == point && left->fetch_sub(1) == 1) ::raise(signal);
    };
}

/// Takes `--leak` out of the arguments.
bool takes_leak(std::vector<char*>& arguments) {
    return std::erase_if(arguments, [](const char* one) { return std::string_view(one) == "--leak"; }) > 0;
}

/// Memory with each order, a descriptor, a thread and a connection with each fourth.
void leak(const shop::Endpoint& bank) {
    static std::atomic<int> orders{0};
    constexpr std::size_t size = 256 << 10;
    std::memset(::malloc(size), 1, size);
    if (orders.fetch_add(1) % 4 != 0) return;
    (void)::open("/dev/null", O_RDONLY | O_CLOEXEC);
    std::thread([] { ::pause(); }).detach();
    static boost::asio::io_context io;
    auto* const forgotten = new boost::asio::ip::tcp::socket(io);
    forgotten->connect({boost::asio::ip::make_address(bank.host), bank.port});
}

}  // namespace

// Past libfaketime, which takes each moment for one of the wall clock. Asio's timers go by the monotonic one: those
// that are due at once would never fire.
extern "C" int timerfd_settime(int timer, int flags, const itimerspec* when, itimerspec* before) noexcept {
    return static_cast<int>(::syscall(SYS_timerfd_settime, timer, flags, when, before));
}

int main(int argc, char** argv) {
    std::vector<char*> arguments(argv, argv + argc);
    try {
        const nebis::torture::Diary diary(take(arguments, "--diary"));
        nebis::base::set_failpoint_handler(
            [&diary, trap = trap_at(take(arguments, "--die-at"))](std::string_view passed) {
                if (passed == "transaction-over") diary.over();
                trap(passed);
            });
        const std::string records = take(arguments, "--records"), locks = take(arguments, "--locks");
        const bool orders_fail = take(arguments, "--orders") == "fail";
        const bool leaks = takes_leak(arguments);
        auto settings = shop::parse(static_cast<int>(arguments.size()), arguments.data());
        if (!records.empty()) settings.order_book = [&] { return nebis::torture::payments_only(records); };
        if (!locks.empty()) settings.gate = [&] { return nebis::torture::lock_gate(locks); };
        if (leaks) std::cerr << "settings: " << std::ifstream(settings.config).rdbuf() << std::endl;
        settings.packing = [&, bank = shop::Endpoint::parse(settings.bank)](const auto& execution) {
            diary.holds(execution);
            nebis::base::failpoint("in-handler");
            if (orders_fail) throw std::runtime_error("the service runs with --orders fail");
            if (leaks) leak(bank);
        };
        settings.paying = [] { nebis::base::failpoint("before-payment"); };
        // Scheduled clean-up waits a minute after a start, and nobody lives that long here.
        std::atomic<bool> listens{false};
        std::jthread cleaner;
        // No sooner: to die in clean-up would look like a start that failed.
        settings.listening = [&](const nebis::Engine&) { listens = true; };
        settings.opening = [&](auto& web, const nebis::Engine& engine) {
            nebis::torture::open_operators_door(web, engine);
            nebis::torture::take_checkouts(web, engine, shop::Endpoint::parse(settings.bank));
            if (leaks) return;
            // Made now: once it has said that it listens, there may be no thread to be had.
            cleaner = std::jthread([engine, &listens](std::stop_token stop) {
                for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(250))) try {
                        if (listens) (void)engine.clean_now();
                    } catch (const std::bad_alloc&) {  // there is none now and then, see Chaos::starve_of_threads
                    }
            });
        };
        shop::serve(settings);
        return 0;
    } catch (const std::exception& error) {
        std::cerr << "nebis-torture-service: " << error.what() << '\n';
        return 1;
    }
}
