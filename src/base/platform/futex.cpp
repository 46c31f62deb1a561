// SPDX-License-Identifier: Apache-2.0
#include "base/platform/futex.hpp"

#include "base/platform/variant.hpp"

#ifdef NEBIS_LINUX_CALLS

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>

namespace nebis::base {

static_assert(sizeof(std::atomic<std::uint32_t>) == sizeof(std::uint32_t));

void futex_wait(const std::atomic<std::uint32_t>& word, std::uint32_t value,
                std::chrono::steady_clock::time_point deadline) noexcept {
    using namespace std::chrono;
    const auto since_boot = std::max(deadline.time_since_epoch(), steady_clock::duration::zero());  // CLOCK_MONOTONIC
    const auto whole = duration_cast<seconds>(since_boot);
    timespec until{};
    until.tv_sec = static_cast<time_t>(whole.count());
    until.tv_nsec = static_cast<long>(duration_cast<nanoseconds>(since_boot - whole).count());
    syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, value, &until, nullptr, FUTEX_BITSET_MATCH_ANY);
}

void futex_wake(const std::atomic<std::uint32_t>& word) noexcept {
    syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
}

}  // namespace nebis::base

#else

#include <pthread.h>

#include <array>
#include <condition_variable>
#include <mutex>
#include <new>

namespace nebis::base {
namespace {

/// Where the threads sleep whose words have the same hash.
struct WaitBucket {
    std::mutex mutex;
    std::condition_variable changed;
};
using WaitBuckets = std::array<WaitBucket, 251>;

// Never destroyed, because an engine's threads may outlive main().
alignas(WaitBuckets) unsigned char bucket_storage[sizeof(WaitBuckets)];
WaitBuckets* wait_buckets = nullptr;

void create_buckets() { wait_buckets = new (bucket_storage) WaitBuckets; }

WaitBucket& bucket_of(const void* word) {
    static std::once_flag once;
    std::call_once(once, [] {
        create_buckets();
        (void)pthread_atfork(nullptr, nullptr, create_buckets);  // a child has none of the threads that were using them
    });
    return (*wait_buckets)[reinterpret_cast<std::uintptr_t>(word) % wait_buckets->size()];
}

}  // namespace

void futex_wait(const std::atomic<std::uint32_t>& word, std::uint32_t value,
                std::chrono::steady_clock::time_point deadline) noexcept {
    WaitBucket& bucket = bucket_of(&word);
    std::unique_lock lock(bucket.mutex);
    if (word.load() == value) bucket.changed.wait_until(lock, deadline);
}

void futex_wake(const std::atomic<std::uint32_t>& word) noexcept {
    WaitBucket& bucket = bucket_of(&word);
    const std::lock_guard lock(bucket.mutex);  // a thread that has seen the old value is asleep by now
    bucket.changed.notify_all();
}

}  // namespace nebis::base

#endif
