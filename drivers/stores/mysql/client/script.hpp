// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::mysql {

/// Statements that are sent together, each with its own answer. Values are written as numbers or hexadecimal digits,
/// so they cannot be interpreted as SQL under any server settings.
class Script {
public:
    /// Appends a complete statement and returns the index of its answer.
    std::size_t statement(std::string_view sql) { return open(sql), close(); }

    Script& open(std::string_view sql) { return sql_.append(sql), *this; }
    Script& sql(std::string_view sql) { return sql_.append(sql), *this; }
    Script& bytes(std::string_view value);
    Script& text(std::string_view value);  ///< `value` must be UTF-8
    Script& number(std::int64_t value);
    Script& seconds(std::chrono::milliseconds span);  ///< with three decimal places
    std::size_t close() {
        ends_.push_back(sql_.size());
        sql_.push_back(';');
        return ends_.size() - 1;
    }

    /// Marks the statements so far as deciding the outcome: a failure of a later one does not fail the script.
    void decided() noexcept { decisive_ = statements(); }

    std::string_view sql() const noexcept { return sql_; }
    /// The text of one statement, without its semicolon.
    std::string_view sql_of(std::size_t statement) const noexcept {
        const std::size_t start = statement == 0 ? 0 : ends_[statement - 1] + 1;
        return sql().substr(start, ends_[statement] - start);
    }
    std::size_t statements() const noexcept { return ends_.size(); }
    std::size_t decisive() const noexcept { return decisive_ == 0 ? statements() : decisive_; }

private:
    std::string sql_;
    std::vector<std::size_t> ends_;  ///< where each statement ends in `sql_`
    std::size_t decisive_ = 0;
};

/// Writes `items` with commas between them.
template <class Items, class Write>
void listed(Script& script, const Items& items, Write write) {
    bool first = true;
    for (const auto& item : items) {
        if (!first) script.sql(",");
        first = false;
        write(item);
    }
}

}  // namespace nebis::mysql
