// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <zookeeper/zookeeper.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

namespace nebis::zookeeper {

/// The result of a request.
struct Reply {
    bool sent = false;  ///< false: certainly not sent
    bool came = false;  ///< false: timed out
    int code = ZOK;
    std::string value;         ///< for a read
    std::int32_t version = 0;  ///< for a read
    std::int64_t session = 0;  ///< for a read: the session that owns the node; 0: not ephemeral
};

/// A request in flight. The C client holds its address until the completion callback.
struct Call {
    class Handle* handle = nullptr;
    bool done = false;
    Reply reply;
    std::condition_variable ready;
    zoo_op_result_t results[2] = {};  ///< the client writes the results of a multi here
};

/// One handle of the C client: one session, served by two client threads. **Threads**: safe.
class Handle {
public:
    enum class State : std::uint8_t {
        connecting,
        connected,
        expired,  ///< the servers ended the session and deleted its nodes
        refused,  ///< the login was rejected
    };
    /// Submits a request to the client and returns the client's code.
    using Send = std::function<int(zhandle_t*, Call*)>;

    /// A client thread calls `changed` after each change of state.
    explicit Handle(std::function<void()> changed) : changed_(std::move(changed)) {}
    ~Handle() = default;
    Handle(const Handle&) = delete;
    Handle& operator=(const Handle&) = delete;

    /// `digest` is "user:password" or empty. Resolves host names with no time limit, and returns false if that fails.
    bool open(const std::string& hosts, std::chrono::milliseconds session_timeout, const std::string& digest);
    /// Ends the session and fails the waiting requests. Call it once, after `open` and before destruction. It may block
    /// for some seconds, or for as long as a name lookup runs.
    void shut();

    State state() const;
    std::int64_t session() const;
    Reply ask(const Send& send, Deadline deadline);

    // ---- completion callbacks for the client
    static void ended(int code, const void* call);
    static void ended_with_path(int code, const char*, const void* call);
    static void ended_with_stat(int code, const Stat*, const void* call);
    static void ended_with_data(int code, const char* value, int size, const Stat* stat, const void* call);

private:
    static void watch(zhandle_t* client, int type, int state, const char*, void* self);
    static Reply reply_of(int code);
    void finish(const Call* call, Reply reply);

    const std::function<void()> changed_;
    mutable std::mutex mutex_;  ///< never held while the client resolves names, waits or calls back
    zhandle_t* client_ = nullptr;
    State state_ = State::connecting;
    std::int64_t session_ = 0;
    std::unordered_map<const Call*, std::shared_ptr<Call>> open_;
};

}  // namespace nebis::zookeeper
