// SPDX-License-Identifier: Apache-2.0
#include "launch_gateway.hpp"

#include <fstream>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

namespace shop {
namespace {

/// Returns the address that follows `words` in a complete line of `text`.
std::optional<Endpoint> announced_endpoint(std::string_view text, std::string_view words) {
    const auto start = text.find(words);
    if (start == std::string_view::npos) return {};
    text.remove_prefix(start + words.size());
    const auto end = text.find('\n');
    if (end == std::string_view::npos) return {};
    return Endpoint::parse(text.substr(0, end));
}

}  // namespace

std::uintmax_t log_size(const std::filesystem::path& log) {
    return std::filesystem::exists(log) ? std::filesystem::file_size(log) : 0;
}

std::string log_after(const std::filesystem::path& log, std::uintmax_t offset) {
    std::ifstream file(log, std::ios::binary);
    file.seekg(static_cast<std::streamoff>(offset));
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
}

RunningGateway launch_gateway(const std::vector<std::string>& arguments, const std::filesystem::path& log,
                              std::chrono::milliseconds timeout) {
    std::vector<std::string> command = {beside_me("nebis"), "gateway"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    const auto offset = log_size(log);
    const auto until = std::chrono::steady_clock::now() + timeout;
    Child child(command, log.string());
    while (!child.ended(std::chrono::milliseconds(10))) {
        const std::string logged = log_after(log, offset);
        if (const auto endpoint = announced_endpoint(logged, "nebis gateway: listening on http://"))
            return {{std::move(child), *endpoint},
                    announced_endpoint(logged, "nebis gateway: admin on http://").value_or(Endpoint{})};
        if (std::chrono::steady_clock::now() > until)
            throw std::runtime_error("nebis gateway did not listen in time; it logged: " + logged);
    }
    const std::string what = "nebis gateway " + child.complaint() + "; it logged: " + log_after(log, offset);
    if (child.complaint().ends_with("exit code 6")) throw GatewayUnavailable(what);
    throw std::runtime_error(what);
}

}  // namespace shop
