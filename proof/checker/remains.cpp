// SPDX-License-Identifier: Apache-2.0
#include "remains.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>

namespace nebis::proof {

void Remains::printed(std::string_view text) {
    const auto at = text.find(planted_secret);
    if (at == std::string_view::npos) return;
    const auto from = at < 60 ? 0 : at - 60;
    violations_.push_back({14, {}, "a secret was printed: '" + std::string(text.substr(from, 120)) + "'"});
}

void Remains::figure(std::string_view name, std::int64_t told, std::int64_t counted) {
    if (told == counted) return;
    violations_.push_back(
        {15, {}, std::string(name) + " says " + std::to_string(told) + ", but it is " + std::to_string(counted)});
}

void Remains::resource(std::string_view name, std::int64_t left, std::int64_t expected) {
    if (left == expected) return;
    violations_.push_back(
        {16, {}, std::to_string(left) + " " + std::string(name) + " are left, not " + std::to_string(expected)});
}

std::int64_t sum_of(std::string_view metrics, std::string_view name) {
    double sum = 0;
    for (std::size_t line = 0; line < metrics.size();) {
        const std::size_t end = std::min(metrics.find('\n', line), metrics.size());
        const std::string_view text = metrics.substr(line, end - line);
        const char after = text.size() > name.size() ? text[name.size()] : '\0';
        if (text.starts_with(name) && (after == ' ' || after == '{'))
            sum += std::strtod(std::string(text.substr(text.rfind(' ') + 1)).c_str(), nullptr);
        line = end + 1;
    }
    return std::llround(sum);
}

std::int64_t requests_of(std::string_view metrics) {
    std::string of_clients;
    for (std::size_t line = 0; line < metrics.size();) {
        const std::string_view text = metrics.substr(line, metrics.find('\n', line) - line);
        if (text.substr(0, text.find(',')).find('.') == std::string_view::npos) of_clients.append(text).push_back('\n');
        line += text.size() + 1;
    }
    return sum_of(of_clients, "nebis_requests_total");
}

}  // namespace nebis::proof
