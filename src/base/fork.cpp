// SPDX-License-Identifier: Apache-2.0
#include "base/fork.hpp"

#include <atomic>
#include <cstdlib>
#include <utility>
#include <vector>

namespace nebis::base {
namespace {

std::atomic<unsigned> fork_generation{1};

struct InheritedObjects {
    std::mutex mutex;
    std::vector<std::shared_ptr<const void>> all;
};

}  // namespace

unsigned process_generation() noexcept {
    static const int failed =
        pthread_atfork(nullptr, nullptr, [] { fork_generation.fetch_add(1, std::memory_order_relaxed); });
    if (failed != 0) std::abort();
    return fork_generation.load(std::memory_order_relaxed);
}

Error forked_error() {
    return Error(ErrorKind::misconfigured, "this engine was opened before fork() and cannot be used in the child", {},
                 "open a new engine after fork(), and register its operations again")
        .with_code("forked");
}

void never_destroy(std::shared_ptr<const void> object) noexcept {
    auto& inherited = process_wide<InheritedObjects>();
    const std::lock_guard lock(inherited.mutex);
    inherited.all.push_back(std::move(object));
}

}  // namespace nebis::base
