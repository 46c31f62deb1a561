// SPDX-License-Identifier: Apache-2.0
#include "writer_queue.hpp"

#include "errors.hpp"

#include <filesystem>
#include <map>

namespace nebis::sqlite {

std::shared_ptr<WriterQueue> WriterQueue::of(const std::string& path) {
    static std::mutex mutex;
    static std::map<std::string, std::weak_ptr<WriterQueue>> turns;
    std::error_code ignored;
    std::string canonical = std::filesystem::weakly_canonical(path, ignored).string();
    if (canonical.empty()) canonical = path;
    const std::lock_guard lock(mutex);
    std::erase_if(turns, [](const auto& entry) { return entry.second.expired(); });
    auto& known = turns[canonical];
    auto turn = known.lock();
    if (!turn) known = turn = std::make_shared<WriterQueue>(canonical);
    return turn;
}

WriterQueue::Taken WriterQueue::take(Deadline deadline) {
    const std::thread::id me = std::this_thread::get_id();
    std::unique_lock lock(mutex_);
    if (taken_ && holder_ == me) return Taken::by_this_thread;
    if (taken_) {
        Waiter waiter{.thread = me, .since = std::chrono::steady_clock::now(), .granted = false, .wake = {}};
        const auto place = waiting_.insert(waiting_.end(), &waiter);
        waiter.wake.wait_until(lock, deadline, [&] { return waiter.granted || !taken_; });
        if (waiter.granted) return Taken::yes;
        waiting_.erase(place);
        if (taken_) return Taken::too_late;
    }
    taken_ = true;
    holder_ = me;
    return Taken::yes;
}

void WriterQueue::give_back() noexcept {
    const std::lock_guard lock(mutex_);
    taken_ = false;
    holder_ = {};
    if (waiting_.empty()) return;
    Waiter* const oldest = waiting_.front();
    if (std::chrono::steady_clock::now() - oldest->since >= patience) {
        waiting_.pop_front();
        oldest->granted = true;
        taken_ = true;
        holder_ = oldest->thread;
    }
    oldest->wake.notify_one();  // under the mutex: the waiter lives on its thread's stack
}

bool WriterQueue::is_with_this_thread() const noexcept {
    const std::lock_guard lock(mutex_);
    return taken_ && holder_ == std::this_thread::get_id();
}

Result<void> Turn::check() const {
    switch (taken_) {
        case WriterQueue::Taken::yes: return {};
        case WriterQueue::Taken::too_late:
            return error_of(SQLITE_BUSY, "begin a transaction",
                            "timed out waiting for another transaction of this process");
        case WriterQueue::Taken::by_this_thread: break;
    }
    return Error(ErrorKind::unsupported,
                 "a protected call was made inside an `atomic` body that uses the same SQLite file", {},
                 "make the call after the body has returned, or store the second operation's records in another file")
        .with_code("nested-atomic");
}

}  // namespace nebis::sqlite
