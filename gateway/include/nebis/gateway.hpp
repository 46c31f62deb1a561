// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/configuration.hpp"

#include <chrono>
#include <memory>
#include <string>

/// The reverse proxy behind `nebis gateway`. It is part of that program and is not installed as a library.
namespace nebis::gateway {

/// Declares the keys under `gateway` and `dashboard`.
void add_to(Drivers& drivers);

/// Checks the routes, callers, upstreams and certificates without opening a store or a port.
Result<void> check(const Configuration& configuration, const Drivers& drivers);

/// The code of the error for a port that cannot be opened.
inline constexpr const char* cannot_listen = "cannot-listen";

/// **Threads**: one thread may reload it while another one stops it. The process must ignore SIGPIPE.
class Gateway {
public:
    /// Starts serving. `engine` must have been opened from `configuration`. `demo` says that the default upstream is
    /// the demo shop.
    static Result<std::unique_ptr<Gateway>> start(const Configuration& configuration, const Engine& engine,
                                                  bool demo = false);
    ~Gateway();

    /// The bound addresses, as URLs. The last two are empty if they are not served.
    std::string url() const;
    std::string admin_url() const;
    /// If stderr is a terminal, it has the token of a dashboard without a login.
    std::string dashboard_url() const;

    /// Applies a configuration to the requests that start from now on. On an error, or if `configuration` is one, it is
    /// logged and the old configuration stays.
    void reload(const Result<Configuration>& configuration);
    /// Repeats the last reload that lacked the store, if there is one.
    void retry_reload();
    bool watches_files() const noexcept;
    /// Replaces a standby engine by the real one, which was opened from `configuration`.
    Result<void> replace_engine(const Configuration& configuration, const Engine& engine);

    /// Makes `/healthz` return 503, and returns how long the caller should wait before `stop_accepting`.
    std::chrono::milliseconds announce_stop();
    /// Closes the port and the idle connections, and returns how long the caller should wait for `drained`.
    std::chrono::milliseconds stop_accepting();
    /// True once every request has ended and its result is stored.
    bool drained() const;
    /// Cuts off the requests that remain, and takes up to three seconds to record that. Logs the records that are left
    /// unfinished, and returns their number.
    std::size_t stop();

private:
    struct State;
    explicit Gateway(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace nebis::gateway
