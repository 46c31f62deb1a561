// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_endpoint.hpp"
#include "nebis/detail/drogon_paths.hpp"
#include "nebis/detail/drogon_transaction.hpp"
#include "nebis/drogon_controller.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <future>
#include <system_error>

/// What the plug-in checks at the start.
namespace nebis::drogon::detail {

inline void report(const std::optional<http::RouteProblem>& problem) {
    if (problem && problem->is_error) refuse_start(problem->text);
    if (problem) warn(problem->text);
}

inline http::RouteShape shape_of(const PluginRoute& route) {
    const auto& [text, is_regex] = route.pattern;
    http::RouteShape shape{.has_several_spellings = is_regex};
    if (text.empty()) return shape;
    std::string_view rest = is_regex ? std::string_view() : text;
    const std::vector<Placeholder> placeholders = take_placeholders(rest);
    // A regex has at most as many groups as parentheses.
    const auto groups = static_cast<std::size_t>(is_regex ? std::ranges::count(text, '(') : 0);
    std::vector<std::string>& names = shape.parameters.emplace();
    for (const Placeholder& placeholder : placeholders)
        if (!placeholder.name.empty()) names.emplace_back(placeholder.name);
    for (std::size_t position = 1; position <= std::max({placeholders.size(), groups, route.parameters}); ++position)
        names.push_back(std::to_string(position));
    return shape;
}

/// Drogon has no way to ask this, and crashes if the client is missing. So a child process tries it. It answers through
/// a pipe, because a program that ignores SIGCHLD gets no exit status.
inline bool has_fast_client(const std::string& name) {
    std::array<int, 2> ends{-1, -1};
    const pid_t child = pipe2(ends.data(), O_CLOEXEC) == 0 ? fork() : -1;
    if (child == 0) {
        for (const int signal : {SIGSEGV, SIGBUS, SIGABRT, SIGALRM}) (void)std::signal(signal, [](int) { _exit(1); });
        alarm(10);
        close(STDERR_FILENO);
        const orm::DbClientPtr client = ::drogon::app().getFastDbClient(name);
        _exit(client && is_fast_client(*client) && write(ends[1], "y", 1) == 1 ? 0 : 1);
    }
    const int failure = errno;
    close(ends[1]);
    char found = 0;
    while (child > 0 && read(ends[0], &found, 1) < 0 && errno == EINTR) {}
    close(ends[0]);
    while (child > 0 && waitpid(child, nullptr, 0) < 0 && errno == EINTR) {}
    if (child < 0)
        warn("cannot check that Drogon has the fast database client '" + name + "', and a request crashes if it is " +
             "missing: " + std::generic_category().message(failure));
    return child < 0 || found != 0;
}

/// Drogon does not tell how many connections a client has, so this asks for two. It blocks for up to two seconds.
inline bool has_only_one_connection(orm::DbClient& client) {
    using Taken = std::shared_ptr<orm::Transaction>;
    const auto take = [&]() -> Taken {
        const auto promise = std::make_shared<std::promise<Taken>>();
        auto future = promise->get_future();
        client.newTransactionAsync([promise](const Taken& taken) { promise->set_value(taken); });
        return future.wait_for(std::chrono::seconds(1)) == std::future_status::ready ? future.get() : nullptr;
    };
    const Taken first = take();
    return first && !take();
}

}  // namespace nebis::drogon::detail
