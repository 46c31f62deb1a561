// SPDX-License-Identifier: Apache-2.0
#include "nebis/split.hpp"

#include "config/load.hpp"
#include "nebis/engine.hpp"
#include "nebis/extend.hpp"
#include "runtime/context/shard_map.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace nebis {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds split_step_wait{30};
constexpr milliseconds look_again{20};

Error refusal(std::string what, std::string hint, const char* code) {
    return Error(ErrorKind::misconfigured, std::move(what), {}, std::move(hint)).with_code(code);
}

std::vector<std::string> keys_of(const std::vector<RowMark>& rows) {
    std::vector<std::string> keys(rows.size());
    std::ranges::transform(rows, keys.begin(), &RowMark::trace_id);
    return keys;
}

/// A record table and the handles that a split needs for it.
struct Table {
    config::TableName name;
    std::shared_ptr<Store> store;
    std::unique_ptr<StoreSession> session;
    std::shared_ptr<ShardTable> shard;

    std::string shown() const { return name.data_source + "/" + name.table; }

    /// Returns the stored note of the table's share of the keys. Stores `note` if `accept` is set or there is none.
    Result<std::string> agree(const std::string& note, bool accept, Deadline deadline) const {
        return session->key_rule(runtime::shard_name(name.table), note, accept, deadline);
    }
    Result<std::vector<Record>> read(const std::vector<std::string>& keys, Deadline deadline) const {
        std::vector<FindRequest> requests;
        requests.reserve(keys.size());
        for (const auto& key : keys) requests.push_back({key});
        std::vector<Result<FindOutcome>> found(keys.size(), FindOutcome{});
        session->find(requests, found, deadline);
        std::vector<Record> rows;
        for (auto& one : found) {
            if (!one) return std::move(one).error();
            if (one->record) rows.push_back(*std::move(one->record));
        }
        return rows;
    }
};

Result<Table> open_table(const config::Settings& settings, const config::TableName& name, const Drivers& drivers,
                         Deadline deadline) {
    const auto source = settings.data_sources.find(name.data_source);
    if (source == settings.data_sources.end())
        return refusal("there is no data source '" + name.data_source + "'", "add it under datasources", "data-source");
    const auto store = drivers.stores.find(source->second.driver);
    const auto shard = drivers.shard_tables.find(source->second.driver);
    if (store == drivers.stores.end() || shard == drivers.shard_tables.end())
        return Error(ErrorKind::unsupported,
                     "tables of the store driver '" + source->second.driver + "' cannot be split")
            .with_code("split-driver");
    Table table;
    table.name = name;
    const DriverSettings with{name.data_source, name.table, source->second.values};
    auto made = store->second(with);
    if (!made) return std::move(made).error();
    table.store = *std::move(made);
    if (auto fits = table.store->verify(deadline); !fits) return std::move(fits).error();
    auto session = table.store->open(deadline);
    if (!session) return std::move(session).error();
    table.session = *std::move(session);
    auto ours = shard->second(with);
    if (!ours) return std::move(ours).error();
    table.shard = *std::move(ours);
    return table;
}

/// One old table and the new one that takes half of its keys.
class Pair {
public:
    /// Pairs table `i` in the first half of `tables` with table `i` in the second half.
    Pair(const std::vector<config::TableName>& tables, std::size_t i, Table from, Table to, const SplitOptions& options,
         Deadline deadline)
        : from_(std::move(from)),
          to_(std::move(to)),
          theirs_{static_cast<std::uint32_t>(tables.size() / 2 + i), static_cast<std::uint32_t>(tables.size())},
          before_(runtime::shard_note(tables, i, tables.size() / 2)),
          after_(runtime::shard_note(tables, i, tables.size())),
          new_(runtime::shard_note(tables, tables.size() / 2 + i, tables.size())),
          options_(options),
          deadline_(deadline) {
        done_.from = from_.shown();
        done_.to = to_.shown();
    }

    Result<SplitPair> run() {
        auto held = from_.agree(before_, false, step());
        if (!held) return std::move(held).error();
        done_.before = *held == after_;
        if (!done_.before && *held != before_) return differs(from_, *held, before_);
        auto theirs = to_.agree(new_, false, step());
        if (!theirs) return std::move(theirs).error();
        if (*theirs != new_) return differs(to_, *theirs, new_);
        if (done_.before) {
            say("already split");
        } else if (auto moved = move(); !moved) {
            return std::move(moved).error();
        }
        // The split is committed, so instances may now use the new table.
        auto closed = to_.shard->closed(step());
        if (!closed) return std::move(closed).error();
        if (*closed)
            if (auto opened = to_.shard->open(step()); !opened) return std::move(opened).error();
        if (fenced_at_) done_.unavailable = std::chrono::ceil<milliseconds>(steady_clock::now() - *fenced_at_);
        // Stop tracking changes first, so that the sweep's deletions are not tracked.
        if (auto forgotten = from_.shard->forget_changes(step()); !forgotten) return std::move(forgotten).error();
        if (auto swept = sweep(); !swept) return std::move(swept).error();
        return done_;
    }

private:
    static Error differs(const Table& table, const std::string& there, const std::string& here) {
        return refusal("the table " + table.shown() + " holds share " + there + " of the keys, not " + here,
                       "list the tables that the running instances use, in the same order, then as many new ones",
                       "shards-differ");
    }
    Deadline step() const { return std::min(deadline_, steady_clock::now() + split_step_wait); }
    void say(const std::string& what) const {
        if (options_.progress) options_.progress(from_.shown() + ": " + what);
    }

    Result<void> move() {
        if (auto closed = to_.shard->close(step()); !closed) return closed;
        // From here on the database tracks changed rows, so that no table scan is needed while the keys are fenced.
        if (auto noted = from_.shard->note_changes(theirs_, step()); !noted) return noted;
        auto moved = copy_and_fence();
        // The tracked changes can be dropped after an error, because the next run compares all rows again.
        if (!moved) (void)from_.shard->forget_changes(steady_clock::now() + split_step_wait);
        return moved;
    }

    Result<void> copy_and_fence() {
        const auto copied = copy();
        if (!copied) return copied.error();
        say("records copied while serving requests: " + std::to_string(*copied));
        if (auto gone = drop_strangers(); !gone) return gone;
        const auto changed = follow(deadline_);
        if (!changed) return changed.error();
        say("changed records copied again: " + std::to_string(*changed));
        if (auto out = from_.shard->move_out(theirs_, step()); !out) return give_back(std::move(out).error());
        fenced_at_ = steady_clock::now();
        const auto until = std::min(deadline_, *fenced_at_ + options_.longest_fence);
        if (auto quiet = wait_for_attempts(until); !quiet) return give_back(std::move(quiet).error());
        const auto rest = follow(until);
        if (!rest) return give_back(rest.error());
        done_.behind_fence = *rest;
        // Fencing tokens must keep increasing in the new table.
        const auto floor = from_.shard->version_floor(step());
        if (!floor) return give_back(floor.error());
        if (auto raised = to_.shard->raise_version_floor(*floor, step()); !raised)
            return give_back(std::move(raised).error());
        // This is the commit point: the moving keys belong to the old table before it, and to the new one after it.
        if (auto told = from_.agree(after_, true, step()); !told) return std::move(told).error();
        return {};
    }

    /// Returns the keys to the old table. The new table is still closed, so no request has written to it.
    Result<void> give_back(Error why) {
        if (auto opened = from_.shard->take_back(theirs_, steady_clock::now() + split_step_wait); !opened)
            return Error(why.kind(), why.message() + "; in addition, the old table could not be reopened", why.detail(),
                         "run `nebis split` again when the database responds; until then, requests with some keys fail")
                .with_code(why.code());
        return why;
    }

    /// Copies the rows of the moving keys that are missing or different in the new table. Returns their number.
    Result<std::size_t> copy() {
        std::size_t written = 0;
        auto whole = each_page(*from_.shard, [&](const std::vector<RowMark>& theirs) -> Result<void> {
            auto keys = keys_of(theirs);
            auto there = to_.shard->marks_of(keys, step());
            if (!there) return std::move(there).error();
            std::erase_if(keys, [&](const std::string& key) {
                const auto mark = [&](const RowMark& one) { return one.trace_id == key; };
                const auto old = std::ranges::find_if(theirs, mark);
                const auto now = std::ranges::find_if(*there, mark);
                return now != there->end() && *now == *old;
            });
            written += keys.size();
            return bring(keys);
        });
        if (!whole) return std::move(whole).error();
        return written;
    }

    /// Copies the tracked changes until less than a page remains. Returns the number of keys copied.
    Result<std::size_t> follow(Deadline until) {
        std::size_t changed = 0;
        for (;;) {
            auto notes = from_.shard->changes(options_.batch, step());
            if (!notes) return std::move(notes).error();
            if (notes->empty()) return changed;
            std::vector<std::string> keys;
            for (auto& one : *notes) keys.push_back(std::move(one.trace_id));
            std::ranges::sort(keys);
            keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
            changed += keys.size();
            if (auto brought = bring(keys); !brought) return std::move(brought).error();
            // Drop the change entries only after the copy, because losing one could lose a record.
            if (auto done = from_.shard->drop_changes(*notes, step()); !done) return std::move(done).error();
            if (notes->size() < options_.batch) return changed;
            if (steady_clock::now() >= until)
                return Error(ErrorKind::overloaded, from_.shown() + " changes faster than it can be copied", {},
                             "run it again under lower load, or with a larger --batch")
                    .with_code("split-busy");
        }
    }

    /// Copies these keys' rows to the new table, and deletes from it those that the old table does not have.
    Result<void> bring(const std::vector<std::string>& keys) {
        if (keys.empty()) return {};
        auto rows = from_.read(keys, step());
        if (!rows) return std::move(rows).error();
        if (!rows->empty())
            if (auto put = to_.shard->put(*rows, step()); !put) return put;
        if (rows->size() == keys.size()) return {};
        std::vector<std::string> gone;
        for (const auto& key : keys)
            if (std::ranges::find(*rows, key, &Record::trace_id) == rows->end()) gone.push_back(key);
        return to_.shard->drop(gone, step());
    }

    /// Deletes rows that an earlier run copied and that have since been removed from the old table.
    Result<void> drop_strangers() {
        return each_page(*to_.shard, [&](const std::vector<RowMark>& copied) -> Result<void> {
            auto keys = keys_of(copied);
            auto there = from_.shard->marks_of(keys, step());
            if (!there) return std::move(there).error();
            std::erase_if(keys, [&](const std::string& key) {
                return std::ranges::find(*there, key, &RowMark::trace_id) != there->end();
            });
            return keys.empty() ? Result<void>() : to_.shard->drop(keys, step());
        });
    }

    /// Deletes the moved rows from the old table.
    Result<void> sweep() {
        return each_page(*from_.shard, [&](const std::vector<RowMark>& gone) -> Result<void> {
            auto keys = keys_of(gone);
            done_.rows += keys.size();
            return from_.shard->drop(keys, step());
        });
    }

    /// Waits until no moving key has an attempt in progress. Records whose lease has expired become UNKNOWN.
    Result<void> wait_for_attempts(Deadline until) {
        for (;;) {
            if (auto recovered = from_.session->recover({.limit = 1'000}, step()); !recovered)
                return std::move(recovered).error();
            const auto running = from_.shard->attempts(theirs_, step());
            if (!running) return running.error();
            if (*running == 0) return {};
            if (steady_clock::now() + look_again >= until)
                return Error(ErrorKind::overloaded,
                             "attempts in " + from_.shown() + " that are still running: " + std::to_string(*running),
                             {}, "run it again when no long handlers are running, or raise --longest-fence-millis")
                    .with_code("split-busy");
            std::this_thread::sleep_for(look_again);
        }
    }

    template <class Use>
    Result<void> each_page(ShardTable& table, Use use) {
        std::string after;
        for (;;) {
            auto page = table.marks(after, options_.batch, step());
            if (!page) return std::move(page).error();
            if (page->empty()) return {};
            after = page->back().trace_id;
            const bool last = page->size() < options_.batch;
            std::erase_if(*page, [&](const RowMark& one) { return !holds(theirs_, one.trace_id); });
            if (!page->empty())
                if (auto used = use(*page); !used) return used;
            if (last) return {};
            if (steady_clock::now() >= deadline_)
                return Error(ErrorKind::unavailable, "the split timed out", {}, "run it again").with_code("split-time");
        }
    }

    Table from_, to_;
    const Share theirs_;                      ///< the keys that move
    const std::string before_, after_, new_;  ///< share notes of the old table (before, after) and the new one
    const SplitOptions& options_;
    const Deadline deadline_;
    SplitPair done_;
    std::optional<steady_clock::time_point> fenced_at_;
};

}  // namespace

Result<std::vector<SplitPair>> split(const std::string& file, const Drivers& drivers, const OpenOptions& options,
                                     const std::string& operation, const SplitOptions& how, Deadline deadline) {
    const auto sources = config::load_options(options, &drivers);
    auto settings = file.empty() ? config::load_text("", "configuration", sources) : config::load(file, sources);
    if (!settings) return std::move(settings).error();
    auto resolved = config::resolve_written(*settings, operation);
    if (!resolved) return std::move(resolved).error();
    const auto names = config::record_tables_of(*resolved);
    if (names.size() % 2 != 0)
        return refusal("operation '" + operation + "' has " + std::to_string(names.size()) +
                           (names.size() == 1 ? " table" : " tables") + ", but a split needs an even number",
                       "list the old tables in its `shards` in their current order, then as many new ones",
                       "shards-odd");
    if (!settings->key_rule_guard)
        return refusal("a split requires key-rule-guard, which records each table's share of the keys",
                       "set key-rule-guard: true on every instance", "split-guard");
    const std::size_t half = names.size() / 2;
    std::vector<SplitPair> done;
    for (std::size_t i = 0; i < half; ++i) {
        auto from = open_table(*settings, names[i], drivers, deadline);
        if (!from) return std::move(from).error();
        auto to = open_table(*settings, names[half + i], drivers, deadline);
        if (!to) return std::move(to).error();
        auto pair = Pair(names, i, *std::move(from), *std::move(to), how, deadline).run();
        if (!pair) return std::move(pair).error();
        done.push_back(*std::move(pair));
    }
    return done;
}

}  // namespace nebis
