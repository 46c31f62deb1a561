// SPDX-License-Identifier: Apache-2.0
#include "telemetry/log.hpp"

#include "base/platform/process.hpp"
#include "telemetry/log_flush.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

namespace nebis::telemetry {
namespace {

using Clock = std::chrono::steady_clock;

class QueuedLog final : public Log {
public:
    explicit QueuedLog(LogOptions options) : options_(std::move(options)), thread_([this] { run(); }) {}

    ~QueuedLog() override {
        {
            const std::lock_guard lock(shared_->mutex);
            shared_->stopping = true;
            shared_->give_up = Clock::now() + std::chrono::seconds(1);
        }
        shared_->changed.notify_one();
        thread_.join();
    }

    bool enabled(Level level) const noexcept override { return level >= options_.level; }

    void write(const Event& event) noexcept override {
        if (!enabled(event.level)) return;
        try {
            auto line =
                json_line(event, options_.now ? options_.now() : std::chrono::system_clock::now(), options_.instance);
            {
                const std::lock_guard lock(shared_->mutex);
                if (shared_->lines.size() >= options_.queue_max) return drop();
                shared_->lines.emplace_back(event.level, std::move(line));
            }
            shared_->changed.notify_one();
        } catch (...) {
            drop();  // out of memory
        }
    }

    void flush(std::chrono::milliseconds time) {
        std::unique_lock lock(shared_->mutex);
        shared_->delivered.wait_for(lock, time, [this] { return shared_->lines.empty() && !shared_->is_delivering; });
    }

private:
    using Line = std::pair<Level, std::string>;
    struct Shared {
        std::mutex mutex;
        std::condition_variable changed, delivered;
        std::deque<Line> lines;
        std::deque<Line> batch;  ///< Used by the thread. Created here because even an empty deque allocates.
        bool stopping = false, is_delivering = false;
        Clock::time_point give_up = Clock::time_point::max();
    };

    void drop() noexcept {
        if (options_.dropped) options_.dropped->add();
    }

    void run() {
        platform::block_broken_pipe_signal();
        std::unique_lock lock(shared_->mutex);
        for (;;) {
            shared_->changed.wait(lock, [this] { return shared_->stopping || !shared_->lines.empty(); });
            if (shared_->lines.empty()) return;
            auto& batch = shared_->batch;
            batch.swap(shared_->lines);
            shared_->is_delivering = true;
            lock.unlock();
            for (auto& [level, line] : batch) deliver(level, std::move(line));
            batch.clear();
            lock.lock();
            shared_->is_delivering = false;
            shared_->delivered.notify_all();
        }
    }

    void deliver(Level level, std::string line) noexcept {
        try {
            if (options_.sink_with_level) return options_.sink_with_level(level, line);
            if (options_.sink) return options_.sink(line);
            line += '\n';
            // Drop the line if the receiver stalls for 100 ms, so that lines do not pile up in memory.
            auto deadline = Clock::now() + std::chrono::milliseconds(100);
            {
                const std::lock_guard lock(shared_->mutex);
                deadline = std::min(deadline, shared_->give_up);
            }
            if (!platform::write_line(options_.descriptor, line, deadline)) drop();
        } catch (...) {
            drop();
        }
    }

    const LogOptions options_;
    const std::unique_ptr<Shared> shared_ = std::make_unique<Shared>();
    std::thread thread_;
};

class SilentLog final : public Log {
public:
    bool enabled(Level) const noexcept override { return false; }
    void write(const Event&) noexcept override {}
};

}  // namespace

std::unique_ptr<Log> make_log(LogOptions options) { return std::make_unique<QueuedLog>(std::move(options)); }
std::unique_ptr<Log> make_silent_log() { return std::make_unique<SilentLog>(); }

void flush(Log& log, std::chrono::milliseconds time) {
    if (auto* const queued = dynamic_cast<QueuedLog*>(&log)) queued->flush(time);
}

}  // namespace nebis::telemetry
