// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "eventually.hpp"
#include "nebis/engine.hpp"

#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

/// What the handlers of servers do that effect_servers.py starts. The files are in the working directory.
namespace nebis::test {

/// Appends the key to the file "effects", and returns a text that no other run returns.
inline std::string take_effect(const Execution& execution) {
    static std::atomic<int> runs{0};
    std::ofstream("effects", std::ios::app) << execution.key() + '\n';
    return "run " + std::to_string(getpid()) + '.' + std::to_string(++runs);
}

inline void wait_for_release(const Execution& execution) {
    const auto released = [&] { return std::filesystem::exists("release-" + execution.key()); };
    if (!eventually(released, std::chrono::seconds(120)))
        throw std::runtime_error("the test did not release the handler");
}

/// Throws the exception of that name, if there is one.
inline void throw_named(const std::string& name) {
    if (name == "Rejected") throw Rejected("no funds", 403);
    if (name == "NotExecuted") throw NotExecuted("a private text");
    if (name == "OutcomeUnknown") throw OutcomeUnknown("a private text");
    if (!name.empty()) throw std::runtime_error("a private text");
}

}  // namespace nebis::test
