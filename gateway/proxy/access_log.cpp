// SPDX-License-Identifier: Apache-2.0
#include "proxy/access_log.hpp"

#include "base/ascii.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstdio>
#include <cstring>
#include <format>
#include <thread>

namespace nebis::gateway {
namespace {

constexpr std::size_t most_queued_bytes = 4 << 20, longest_logged_text = 1024;
constexpr std::chrono::milliseconds batch_pause(20);

/// Bytes outside printable ASCII are percent-encoded, so that a line is valid JSON and safe on a terminal.
void append_member(std::string& line, std::string_view name, std::string_view text) {
    if (text.empty()) return;
    line.append(",\"").append(name).append("\":\"");
    for (const char c : text.substr(0, longest_logged_text)) {
        const auto byte = static_cast<unsigned char>(c);
        if (c == '"' || c == '\\') line += '\\';
        if (byte >= ' ' && byte < 0x7f)
            line += c;
        else
            line += {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
    }
    line += '"';
}

std::string_view trace_id_of(std::string_view traceparent) {
    base::next_piece(traceparent, '-');
    const auto id = base::next_piece(traceparent, '-');
    return id.size() == 32 && std::ranges::all_of(id, [](char c) { return base::hex_value(c) >= 0; })
               ? id
               : std::string_view();
}

std::string access_line(const AccessEntry& entry) {
    const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
    std::string line = std::format(R"({{"ts":"{:%FT%T}Z")", now);
    append_member(line, "peer", entry.peer);
    append_member(line, "client", entry.client);
    append_member(line, "method", entry.method);
    append_member(line, "path", entry.path);
    line.append(",\"status\":").append(std::to_string(entry.status));
    append_member(line, "route", entry.route);
    append_member(line, "outcome", entry.outcome);
    append_member(line, "would", entry.would);
    append_member(line, "reason", entry.reason);
    append_member(line, "upstream", entry.upstream);
    append_member(line, "request_id", entry.request_id);
    append_member(line, "trace_id", trace_id_of(entry.traceparent));
    const long micros = std::chrono::duration_cast<std::chrono::microseconds>(entry.duration).count();
    line += std::format(R"(,"duration_ms":{}.{:03},"sent_bytes":{})", micros / 1000, micros % 1000, entry.sent_bytes);
    return std::move(line) + "}\n";
}

}  // namespace

struct AccessLog::Queue {
    void run() {
        std::unique_lock lock(mutex);
        for (std::string batch;; batch.clear()) {
            changed.wait(lock, [&] { return closing || !lines.empty(); });
            if (lines.empty()) break;
            batch.swap(lines);
            const auto to = target;
            lock.unlock();
            write_all(to->get(), batch);
            lock.lock();
            changed.wait_for(lock, batch_pause, [&] { return closing; });
        }
        closed = true;
        changed.notify_all();
    }

    void write_all(int descriptor, std::string_view rest) {
        while (!rest.empty()) {
            const auto size = ::write(descriptor, rest.data(), rest.size());
            if (size < 0 && errno == EINTR) continue;
            if (size <= 0) break;
            rest.remove_prefix(static_cast<std::size_t>(size));
        }
        dropped += static_cast<std::uint64_t>(std::ranges::count(rest, '\n'));
    }

    std::mutex mutex;
    std::condition_variable changed;
    std::string lines;
    std::shared_ptr<const Descriptor> target = std::make_shared<const Descriptor>();
    bool closing = false, closed = false;
    std::atomic<std::uint64_t> dropped{0};
};

AccessLog::AccessLog() : queue_(std::make_shared<Queue>()) {
    std::thread([queue = queue_] { queue->run(); }).detach();
}

AccessLog::~AccessLog() {
    std::unique_lock lock(queue_->mutex);
    queue_->closing = true;
    queue_->changed.notify_all();
    queue_->changed.wait_for(lock, std::chrono::seconds(1), [&] { return queue_->closed; });
}

Result<Descriptor> AccessLog::open(const std::string& target) {
    if (target == "none" || target == "off" || target == "false") return Descriptor();
    Descriptor file(target == "stdout" || target == "-" ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                    : target == "stderr"
                        ? ::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0)
                        : ::open(target.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0600));
    if (file.get() >= 0) return file;
    return Error(ErrorKind::misconfigured, "cannot open the access log " + target, std::strerror(errno),
                 "set gateway.access-log to stdout, none or a writable file");
}

void AccessLog::use(Descriptor target) {
    enabled_ = target.get() >= 0;
    if (!enabled_) return;
    auto shared = std::make_shared<const Descriptor>(std::move(target));
    const std::lock_guard lock(queue_->mutex);
    queue_->target = std::move(shared);
}

void AccessLog::write(const AccessEntry& entry) {
    const std::string line = access_line(entry);
    const std::lock_guard lock(queue_->mutex);
    if (queue_->lines.size() > most_queued_bytes) {
        ++queue_->dropped;
        return;
    }
    if (queue_->lines.empty()) queue_->changed.notify_one();
    queue_->lines += line;
}

std::uint64_t AccessLog::dropped() const noexcept { return queue_->dropped; }

}  // namespace nebis::gateway
