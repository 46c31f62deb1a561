// SPDX-License-Identifier: Apache-2.0
// The functions of src/base/platform, and the parts of the C++ runtime on which the engine relies.
#include "base/per_thread.hpp"
#include "base/platform/files.hpp"
#include "base/platform/futex.hpp"
#include "base/platform/process.hpp"
#include "base/platform/program_name.hpp"
#include "base/platform/ready_signal.hpp"
#include "base/platform/type_names.hpp"
#include "cases.hpp"
#include "public/inner_failures.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <thread>

namespace nebis::platform_test {

struct Tag {};
struct Declined : virtual Tag, std::filesystem::filesystem_error {};

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
using platform::Links;

CASE(files_are_written_replaced_and_removed) {
    const std::string bytes("a\r\n\x1a\0\xff\n", 7), first = folder + "/一";
    const std::string second = folder + "/" + std::string(240, 'n');  // longer than Windows' MAX_PATH
    EXPECT(!platform::write_new_file(first, bytes));
    EXPECT(std::filesystem::exists(platform::native_path(folder) / u8"一"));
    EXPECT(!platform::has_world_readable_mode(first));
    EXPECT(platform::write_new_file(first, "") == std::errc::file_exists);
    EXPECT(!platform::write_new_file(second, "old"));
    EXPECT(!platform::rename_durably(first, second));
    EXPECT_TEXT(platform::read_file(second, 7, Links::refuse).bytes, bytes);
    EXPECT(platform::read_file(second, 6, Links::follow).error == std::errc::file_too_large);
    EXPECT(platform::read_file(first, 7, Links::follow).error == std::errc::no_such_file_or_directory);
    EXPECT(platform::read_file(folder, 7, Links::follow).error == std::errc::is_a_directory);
    EXPECT(platform::is_writable_folder(folder));
    EXPECT(!platform::is_writable_folder(second));
    EXPECT(!platform::remove_file(second));
    EXPECT(platform::remove_file(second) == std::errc::no_such_file_or_directory);
}

CASE(the_environment_is_utf8) {
    set_variable("PLATFORM_TEXT", "订单=ж");
    EXPECT(platform::environment_variable("PLATFORM_TEXT") == "订单=ж");
    EXPECT(std::ranges::count(platform::environment(), "PLATFORM_TEXT=订单=ж") == 1);
    EXPECT(!platform::environment_variable("PLATFORM_UNSET"));
    EXPECT(!platform::host_name().empty());
    EXPECT(platform::program_name().starts_with("platform_") && platform::program_name().ends_with("_test"));
    EXPECT(platform::process_id() == static_cast<std::uint32_t>(::getpid()));
}

CASE(the_local_time_zone_is_read) {
    set_variable("TZ", "CST-8");
    EXPECT(platform::local_utc_offset(std::chrono::sys_seconds(1'800'000'000s)) == 8h);
}

CASE(random_bytes_fill_a_long_buffer) {
    std::array<unsigned char, 1000> first{}, second{};
    EXPECT(platform::system_random(first) && platform::system_random(second));
    EXPECT(first != second && std::ranges::count(first, 0) < 100);
}

CASE(no_wake_up_is_lost) {
    std::atomic<std::uint32_t> turn{0};
    base::futex_wait(turn, 0, Clock::now() + 5ms);
    base::futex_wait(turn, 1, Clock::time_point::max());
    const auto deadline = Clock::now() + 100s;
    const auto play = [&](std::uint32_t mine) {
        for (; mine < 1000; mine += 2) {
            while (turn.load() != mine) base::futex_wait(turn, mine - 1, deadline);
            turn.store(mine + 1);
            base::futex_wake(turn);
        }
    };
    std::thread other(play, 1);
    play(0);
    other.join();
    EXPECT(Clock::now() < deadline);
}

CASE(a_ready_signal_stays_set_until_it_is_cleared) {
    platform::ReadySignal signal;
    EXPECT(!platform::ReadySignal::wait(signal.descriptor(), 1ms));
    std::thread setter([&] { signal.set(); });
    EXPECT(platform::ReadySignal::wait(signal.descriptor(), 60s));
    setter.join();
    EXPECT(platform::ReadySignal::wait(signal.descriptor(), 0ms));
    signal.clear();
    EXPECT(!platform::ReadySignal::wait(signal.descriptor(), 0ms));
}

CASE(a_full_or_closed_pipe_does_not_block_the_log) {
    std::array<int, 2> ends{};
#ifdef _WIN32
    EXPECT(::_pipe(ends.data(), 4096, _O_BINARY) == 0);
#else
    EXPECT(::pipe(ends.data()) == 0);
#endif
    platform::block_broken_pipe_signal();
    EXPECT(platform::write_line(ends[1], "ж\n", Clock::now() + 60s));
    std::array<char, 8> received{};
    EXPECT(::read(ends[0], received.data(), received.size() - 1) == 3);
    EXPECT_TEXT(received.data(), "ж\n");
    for (int lines = 0; platform::write_line(ends[1], std::string(1000, 'x'), Clock::now() + 100ms); ++lines)
        EXPECT(lines < 10'000);
    ::close(ends[0]);
    EXPECT(!platform::write_line(ends[1], "late\n", Clock::now() + 1s));
    ::close(ends[1]);
}

CASE(a_thread_has_a_large_stack_and_frees_its_objects) {
    const auto shared = std::make_shared<int>();
    std::thread([&] {
        std::array<volatile char, 800'000> large;
        for (std::size_t at = large.size(); at > 0; at -= 1000) large[at - 1] = 1;
        PerThread<std::shared_ptr<int>>::get() = shared;
    }).join();
    EXPECT(shared.use_count() == 1);
}

CASE(an_exception_is_known_by_all_its_bases) {
    const auto names = platform::names_with_bases(typeid(Declined));
    EXPECT_TEXT(names.front(), "nebis::platform_test::Declined");
    for (const char* name :
         {"nebis::platform_test::Tag", "std::filesystem::filesystem_error", "std::system_error", "std::exception"})
        EXPECT(std::ranges::count(names, name) == 1);
    EXPECT(platform::names_with_bases(typeid(int)) == std::vector<std::string>{"int"});

    std::vector<std::string> stream_names;
    try {
        std::istream(nullptr).exceptions(std::ios::badbit);
    } catch (const std::exception& failure) {
        stream_names = platform::names_with_bases(typeid(failure));
    }
    EXPECT(std::ranges::count(stream_names, "std::ios_base::failure") == 1);
}

CASE(a_mark_ends_with_its_exception) {
    const auto shared = std::make_shared<int>();
    for (const bool marked : {true, false, true, false}) {
        const std::exception_ptr failure = std::make_exception_ptr(shared);
        if (marked) runtime::mark_as_inner(failure);
        EXPECT(runtime::came_from_inner_call(failure, "pay", Clock::now()) == marked);
    }
    EXPECT(shared.use_count() == 1);
}

}  // namespace
}  // namespace nebis::platform_test
