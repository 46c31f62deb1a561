// SPDX-License-Identifier: Apache-2.0
// Redis has no triggers, but it writes down whatever it changes, in order: the append-only file is the trail.
#include "target.hpp"
#include "witness.hpp"

#include <strings.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <stdexcept>
#include <string_view>
#include <utility>

namespace nebis::torture {
namespace {

using Command = std::vector<std::string>;

/// Takes one command off the front; false when it isn't all there yet.
bool take(std::string_view& text, Command& command) {
    std::string_view rest = text;
    const auto number = [&rest](char kind) -> std::int64_t {
        const auto end = rest.find("\r\n");
        if (end == std::string_view::npos) return -1;
        if (rest.front() != kind) throw std::runtime_error("evidence: this is no append-only file of Redis");
        const auto value = std::stoll(std::string(rest.substr(1, end - 1)));
        rest.remove_prefix(end + 2);
        return value;
    };
    command.clear();
    const auto words = number('*');
    if (words < 0) return false;
    for (std::int64_t i = 0; i < words; ++i) {
        const auto size = number('$');
        if (size < 0 || rest.size() < static_cast<std::size_t>(size) + 2) return false;
        command.emplace_back(rest.substr(0, static_cast<std::size_t>(size)));
        rest.remove_prefix(static_cast<std::size_t>(size) + 2);
    }
    text = rest;
    return true;
}

bool is(const Command& command, const char* name) { return ::strcasecmp(command.front().c_str(), name) == 0; }

class RedisWitness final : public Witness {
public:
    explicit RedisWitness(pid_t server)
        : folder_(std::filesystem::read_symlink("/proc/" + std::to_string(server) + "/cwd") / "appendonlydir") {
        open(1);
    }

    Testimony read() override {
        follow();
        return std::exchange(said_, {});
    }

    std::int64_t count(RecordStatus status) override {
        follow();
        return std::ranges::count_if(
            rows_, [&](const auto& row) { return RedisWitness::status(row.second) == static_cast<int>(status); });
    }

    std::int64_t records(StoreMillis last_written_before) override {
        follow();
        return std::ranges::count_if(rows_, [&](const auto& row) {
            return status(row.second) != 4 && update_time(row.second) < last_written_before;
        });
    }

private:
    using Row = std::string;  ///< as drivers/stores/redis/row.hpp describes it; read here without the store's own code

    static std::int64_t number(const Row& row, std::size_t at, std::size_t size = 8) {
        std::int64_t value = 0;
        for (std::size_t i = at; i < at + size && i < row.size(); ++i)
            value = value << 8 | static_cast<unsigned char>(row[i]);
        return value;
    }
    static std::size_t size_at(const Row& row, std::size_t at) { return static_cast<std::size_t>(number(row, at, 4)); }
    static std::int64_t status(const Row& row) { return number(row, 1, 1); }
    static std::int64_t update_time(const Row& row) { return number(row, 30); }
    static std::string trace_id(const Row& row) {
        std::size_t at = 171;
        for (int before = 0; before < 2; ++before) at += 4 + size_at(row, at);  // operation and instance
        return row.substr(at + 4, size_at(row, at));
    }
    static std::optional<proof::RowState> state(const Row& row) {
        if (row.empty()) return {};
        return proof::RowState{static_cast<RecordStatus>(status(row)),
                               static_cast<std::uint64_t>(number(row, 2)),
                               row.substr(46, 16),
                               number(row, 14),
                               number(row, 22),
                               row.substr(row.size() - size_at(row, 167))};
    }

    std::filesystem::path part(int number) const {
        return folder_ / ("appendonly.aof." + std::to_string(number) + ".incr.aof");
    }
    void open(int number) {
        number_ = number;
        read_ = 0;
        file_.close();
        file_.open(part(number), std::ios::binary);
        if (!file_) throw std::runtime_error("evidence: Redis keeps no " + part(number).string());
    }

    /// What came since the last time. The file stays open: when Redis begins the next one it removes this.
    void follow() {
        for (;;) {
            file_.clear();
            file_.seekg(static_cast<std::streamoff>(read_));
            const std::string text{std::istreambuf_iterator<char>(file_), std::istreambuf_iterator<char>()};
            std::string_view rest = text;
            while (take_unit(rest)) {}
            read_ += text.size() - rest.size();
            if (!std::filesystem::exists(part(number_ + 1))) break;
            open(number_ + 1);
        }
        date_deletions(now_micros() / 1'000);
    }

    /// A command, or all of a transaction, as each script makes one.
    bool take_unit(std::string_view& text) {
        std::string_view rest = text;
        std::vector<Command> commands;
        Command command;
        bool inside = false;
        do {
            if (!take(rest, command)) return false;
            if (is(command, "MULTI"))
                inside = true;
            else if (is(command, "EXEC"))
                inside = false;
            else
                commands.push_back(command);
        } while (inside);
        text = rest;
        apply(commands);
        return true;
    }

    void apply(const std::vector<Command>& commands) {
        std::map<std::string, Row> before;
        for (const Command& command : commands) {
            if (is(command, "FLUSHALL")) {
                forget_all();
                continue;
            }
            const auto is_row = [&](std::size_t at) { return command[at].starts_with("idempotent:row:"); };
            const auto row = [&](std::size_t at) -> Row& {
                before.emplace(command[at], rows_[command[at]]);
                return rows_[command[at]];
            };
            if (is(command, "MSET")) {
                for (std::size_t at = 1; at < command.size(); at += 2)
                    if (is_row(at)) row(at) = command[at + 1];
            }
            if (command.size() < 2 || !is_row(1)) continue;
            if (is(command, "SET")) row(1) = command[2];
            if (is(command, "SETRANGE")) row(1).replace(std::stoul(command[2]), command[3].size(), command[3]);
            if (is(command, "DEL") || is(command, "UNLINK")) row(1).clear();
        }
        for (const auto& [name, was] : before) {
            const Row& now = rows_[name];
            if (now != was) note(was, now, false);
            if (now.empty()) rows_.erase(name);
        }
    }

    /// What Redis forgets was never recorded: as if an operator had removed it.
    void forget_all() {
        for (const auto& [name, row] : rows_) note(row, {}, true);
        rows_.clear();
    }

    /// A deletion has no time of its own: it is at most that of the next write.
    void note(const Row& was, const Row& now, bool forgotten) {
        proof::RowChange change{update_time(now), state(was), state(now), forgotten};
        if (now.empty()) {
            change.since = last_write_ * 1'000;
            undated_.push_back(said_.trail.size());
        } else {
            date_deletions(last_write_ = change.at);
        }
        said_.trail.push_back({trace_id(now.empty() ? was : now), std::move(change)});
    }
    void date_deletions(StoreMillis at) {
        for (const std::size_t which : undated_) said_.trail[which].change.at = at;
        undated_.clear();
    }

    const std::filesystem::path folder_;
    std::ifstream file_;
    int number_ = 0;
    std::size_t read_ = 0;
    std::map<std::string, Row, std::less<>> rows_;  ///< by name
    Testimony said_;
    std::vector<std::size_t> undated_;
    StoreMillis last_write_ = 0;  ///< that has a time of its own
};

}  // namespace

std::unique_ptr<Witness> redis_witness(pid_t server) { return std::make_unique<RedisWitness>(server); }

}  // namespace nebis::torture
