// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace nebis::test {

/// A service whose handler writes one row to MariaDB and one to PostgreSQL, each in an AT branch. The first branch
/// inserts the witness. The handler passes the failpoints `between-branches` and `after-branches`.
class SeataOrders {
public:
    struct Script {
        bool witness = true;
        std::function<void(const std::string& xid)> after_branches = {};
    };

    SeataOrders(const std::string& configuration_file, std::uint16_t branch_port, std::vector<std::string> sets = {});

    Answer place(const std::string& key, const Script& script) const;
    Answer place(const std::string& key) const { return place(key, Script()); }
    /// Throws if the key has no record.
    Record record(const std::string& key) const;
    const Engine& engine() const noexcept { return engine_; }

private:
    void run_branch(const std::string& database, const std::string& xid, const std::string& statements) const;

    std::uint16_t branch_port_;
    Engine engine_;
    Operation operation_;
};

}  // namespace nebis::test
