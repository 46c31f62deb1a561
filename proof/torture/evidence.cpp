// SPDX-License-Identifier: Apache-2.0
#include "evidence.hpp"

#include "secrets.hpp"
#include "target.hpp"

#include <algorithm>
#include <set>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace nebis::torture {
namespace {

/// Which record answered: no two orders or payments have the same number, so no two answers are equal.
std::uint64_t version_of(const proof::Call& call, const std::vector<proof::RowChange>& rows) {
    const auto body = call.answer.find("\n\n");
    if (call.said != proof::Said::success || body == std::string::npos) return 0;
    const auto kept = std::ranges::find_if(rows, [&](const proof::RowChange& change) {
        return change.after && change.after->response.find(call.answer.substr(body + 2)) != std::string::npos;
    });
    return kept == rows.end() ? 0 : kept->after->version;
}

}  // namespace

Evidence::Evidence(std::unique_ptr<Witness> database, const Papers& papers)
    : database_(std::move(database)), ledger_(papers.ledger), starts_(papers.starts), transactions_(papers.diaries) {}

void Evidence::effect(std::string logical, std::uint64_t token, proof::Micros at) {
    std::string step;
    if (logical.find(' ') != std::string::npos)
        std::istringstream(logical) >> logical >> step >> token;  // checkouts.hpp
    auto& all = effects_[logical];
    all.push_back({std::move(logical), token, at, false, std::move(step)});
}

/// No two orders have the same, so that those of one key can be put in their order again.
proof::Micros Evidence::next_moment() { return moment_ = std::max(moment_ + 1, now_micros()); }

void Evidence::read_database() {
    Witness::Testimony said = database_->read();
    for (auto& [note, token] : said.orders) effect(std::move(note), token, next_moment());
    for (auto& [trace_id, change] : said.trail) {
        Of& of = rows_[Secrets::key_of(trace_id)];
        of.seen = now_micros();
        of.rows.push_back(std::move(change));
    }
}

void Evidence::read_ledger() {
    ledger_.each([&](const std::string& line) {
        const auto first = line.find(' '), second = line.find(' ', first + 1);
        if (second == std::string::npos) throw std::runtime_error("the ledger holds '" + line + "'");
        effect(line.substr(second + 1), std::stoull(line.substr(0, first)),
               std::stoll(line.substr(first + 1, second - first - 1)));
    });
}

void Evidence::read_starts() {
    starts_.each([&](const std::string& line) {
        const auto space = line.find(' ');
        if (space == std::string::npos) throw std::runtime_error("a line of the start ledger has no trace id");
        Of& of = rows_[Secrets::key_of(line.substr(space + 1))];
        of.seen = now_micros();
        of.started.insert(std::stoull(line.substr(0, space)));
    });
}

void Evidence::complete(proof::History& histories, std::chrono::seconds forget_after) {
    read_database();
    read_ledger();
    read_starts();
    transactions_.read();
    for (auto& [key, history] : histories) {
        if (const auto found = rows_.find(key); found != rows_.end()) {
            history.rows = found->second.rows;
            history.started = found->second.started;
        }
        std::set<std::string> logicals;
        for (const auto& call : history.calls) logicals.insert(call.logical);
        history.effects.clear();
        for (const auto& logical : logicals)
            if (const auto found = effects_.find(logical); found != effects_.end())
                history.effects.insert(history.effects.end(), found->second.begin(), found->second.end());
        std::ranges::stable_sort(history.effects, {}, &proof::Effect::at);
        for (proof::Call& call : history.calls) call.version = version_of(call, history.rows);
        transactions_.testify(history);
    }
    const proof::Micros oldest = now_micros() - std::chrono::microseconds(2 * forget_after).count();
    transactions_.forget(oldest);
    std::erase_if(rows_, [&](const auto& entry) { return entry.second.seen < oldest; });
    std::erase_if(effects_, [&](const auto& entry) { return entry.second.back().at < oldest; });
}

}  // namespace nebis::torture
