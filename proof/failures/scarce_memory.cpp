// SPDX-License-Identifier: Apache-2.0
#include "scarce_memory.hpp"

#include <execinfo.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <exception>
#include <new>
#include <string_view>

namespace {

constinit std::atomic<int> left{0};  // until the one that fails; 0: memory is plenty
constinit std::atomic<bool> failed{false};
using Clock = std::chrono::steady_clock;
constinit std::atomic<Clock::duration> lasts{Clock::duration::zero()};  // after the first that failed
constinit std::atomic<Clock::time_point> back{Clock::time_point::min()};
constinit std::atomic<int> refuses_asio_anywhere{0}, refused_to_asio{0};
constinit thread_local int plenty = 0, refuses_asio = 0;

/// Where a thread is, or was. Whoever notes and prints one at the same time gets a mixture, and no data race.
class Place {
public:
    void note() noexcept {
        std::array<void*, most> frames;
        const int depth = backtrace(frames.data(), most);
        for (int i = 0; i < depth; ++i) frames_[i].store(frames[i], std::memory_order_relaxed);
        depth_.store(depth, std::memory_order_relaxed);
    }
    void print(std::string_view title) const noexcept {
        std::array<void*, most> frames;
        std::ranges::copy(frames_, frames.begin());
        if (write(STDERR_FILENO, title.data(), title.size()) > 0)
            backtrace_symbols_fd(frames.data(), depth_, STDERR_FILENO);
    }

private:
    static constexpr int most = 40;
    std::array<std::atomic<void*>, most> frames_{};
    std::atomic<int> depth_{0};
};
constinit Place first_refusal;  // since memory became scarce
constinit thread_local Place last_refusal;

/// A bad_alloc that nobody catches may show itself once in a thousand runs: then it has to tell where it comes from.
[[noreturn]] void tell_and_abort() {
    Place here;
    here.note();
    here.print("the end of the process:\n");
    last_refusal.print("this thread's last allocation that failed:\n");
    std::abort();
}
[[maybe_unused]] const auto replaced = std::set_terminate(tell_and_abort);

bool none_left() noexcept {
    if (left.load(std::memory_order_relaxed) == 0 || plenty > 0) return false;
    if (failed.load(std::memory_order_acquire)) return Clock::now() < back.load(std::memory_order_relaxed);
    // The count stops at 1: only the destructor sets it to 0, and no thread may undo that.
    int count = left.load(std::memory_order_relaxed);
    while (count > 1 && !left.compare_exchange_weak(count, count - 1, std::memory_order_relaxed)) {}
    if (count != 1) return false;
    back.store(Clock::now() + lasts.load(std::memory_order_relaxed), std::memory_order_relaxed);
    if (failed.exchange(true, std::memory_order_acq_rel)) return Clock::now() < back.load(std::memory_order_relaxed);
    first_refusal.note();  // last, because it is slow
    return true;
}

void* aligned(std::size_t alignment, std::size_t size) noexcept {
    void* block = nullptr;
    return posix_memalign(&block, std::max(alignment, sizeof(void*)), size) == 0 ? block : nullptr;
}

void* get(std::size_t size, std::size_t alignment) {
    if (!none_left()) {
        void* const block =
            alignment > alignof(std::max_align_t) ? aligned(alignment, size) : std::malloc(size == 0 ? 1 : size);
        if (block) return block;
    }
    last_refusal.note();
    throw std::bad_alloc();
}

}  // namespace

void* operator new(std::size_t size) { return get(size, 1); }
void* operator new(std::size_t size, std::align_val_t alignment) {
    return get(size, static_cast<std::size_t>(alignment));
}
extern "C" void* aligned_alloc(std::size_t alignment, std::size_t size) noexcept {
    if (refuses_asio == 0 && refuses_asio_anywhere == 0 && !none_left()) return aligned(alignment, size);
    ++refused_to_asio;
    return nullptr;
}
/// The C library notes what goes with a thread, and ends the process where there is no memory for that.
extern "C" int __cxa_thread_atexit_impl(void (*)(void*), void*, void*) noexcept;
extern "C" int __cxa_thread_atexit(void (*destroy)(void*), void* object, void* library) noexcept {
    if (none_left()) std::terminate();
    return __cxa_thread_atexit_impl(destroy, object, library);
}
void operator delete(void* block) noexcept { std::free(block); }
void operator delete(void* block, std::size_t) noexcept { std::free(block); }
void operator delete(void* block, std::align_val_t) noexcept { std::free(block); }
void operator delete(void* block, std::size_t, std::align_val_t) noexcept { std::free(block); }

namespace nebis::proof {

ScarceMemory::ScarceMemory(int nth, bool for_ever) noexcept
    : ScarceMemory(nth, for_ever ? std::chrono::milliseconds(std::chrono::hours(1)) : std::chrono::milliseconds(0)) {}
ScarceMemory::ScarceMemory(int nth, std::chrono::milliseconds how_long) noexcept {
    failed = false;
    lasts = how_long;
    left = nth;
}
ScarceMemory::~ScarceMemory() { left = 0; }
bool ScarceMemory::met() noexcept { return failed; }
void ScarceMemory::tell_where() noexcept {
    if (met()) first_refusal.print("the first allocation that failed:\n");
}

NoneForAsio::NoneForAsio(Where where) noexcept : where_(where) {
    if (where == Where::anywhere) ++refuses_asio_anywhere;
    ++refuses_asio;
    refused_to_asio = 0;
}
NoneForAsio::~NoneForAsio() {
    if (where_ == Where::anywhere) --refuses_asio_anywhere;
    --refuses_asio;
}
int NoneForAsio::refused() noexcept { return refused_to_asio; }

Plenty::Plenty() noexcept { ++plenty; }
Plenty::~Plenty() { --plenty; }

}  // namespace nebis::proof
