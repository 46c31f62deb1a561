// SPDX-License-Identifier: Apache-2.0
// Copies what a store keeps beside its records: key rules, notes and the audit log.
#include "admin/copy/copy_job.hpp"
#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "runtime/engine/fleet_checks.hpp"
#include "runtime/reporting/place_note.hpp"

#include <algorithm>

namespace nebis::admin {
namespace {

constexpr std::size_t audit_page_entries = 500;

Result<std::optional<std::string>> read_key_rule(runtime::AdminClient& store, const std::string& name) {
    return store.run([&](AdminSession& session, Deadline deadline) { return session.key_rule(name, deadline); });
}

Result<std::string> write_key_rule(runtime::AdminClient& store, const std::string& name, const std::string& digest,
                                   bool replace) {
    const Deadline deadline = transfer_deadline();
    const auto session = store.store().open(deadline);
    if (!session) return session.error();
    return (*session)->key_rule(name, digest, replace, deadline);
}

Result<void> copy_key_rule(CopyJob& job, const TablePair& table, const std::string& name, CopiedPart& part) {
    const auto wanted = read_key_rule(*table.from, name), stored = read_key_rule(*table.to, name);
    if (!wanted || !stored) return (wanted ? stored : wanted).error();
    if (!*wanted) return {};
    ++part.total;
    if (*stored == *wanted) return {};
    const auto now =
        job.writes() ? write_key_rule(*table.to, name, **wanted, job.options.replace_key_rules) : stored->value_or("");
    if (!now) return now.error();
    ++(*now == **wanted ? part.written : part.differing);
    if (*now != **wanted)
        job.result.problems.push_back(now->empty()
                                          ? "the new store lacks the key rule of '" + name + "'"
                                          : "the new store has another key rule for '" + name +
                                                "'; if no other service uses it there, pass --replace-key-rules");
    return {};
}

/// The ids of a fleet's tables, each with its id in the target.
using TableIds = std::map<std::string, std::string>;

Result<TableIds> new_table_ids(const CopyJob& job) {
    TableIds ids;
    for (const Table& table : job.fleet.tables) {
        const auto moved = std::ranges::find(job.tables, table.name, &TablePair::name);
        const auto before = runtime::stored_table_id(*table.shard.admin, table.name.table);
        const auto after = moved == job.tables.end() ? before : runtime::stored_table_id(*moved->to, table.name.table);
        if (!before || !after) return (before ? after : before).error();
        if (!before->empty()) ids[*before] = *after;
    }
    return ids;
}

/// Makes a place note name the new table. False if it is about another fleet.
bool move_place(Note& note, const TableIds& ids) {
    const auto id = std::ranges::find_if(ids, [&](const auto& one) { return note.name.ends_with(one.first); });
    if (id == ids.end()) return false;
    for (std::string* const text : {&note.name, &note.text})
        if (const std::size_t at = text->find(id->first); at != std::string::npos)
            text->replace(at, id->first.size(), id->second);
    return true;
}

Result<std::vector<AuditEntry>> audit_page(runtime::AdminClient& store, const std::string& before) {
    return store.run(
        [&](AdminSession& session, Deadline deadline) {
            return session.audit({.before = before, .limit = audit_page_entries}, deadline);
        },
        transfer_deadline());
}

/// Removes the entries that the store has from a page, which begins below `before`.
Result<void> drop_stored_entries(runtime::AdminClient& store, std::string before, std::vector<AuditEntry>& entries) {
    while (!entries.empty()) {
        const auto stored = audit_page(store, before);
        if (!stored) return stored.error();
        std::erase_if(entries, [&](const AuditEntry& entry) {
            const auto same = std::ranges::lower_bound(*stored, entry.id, std::greater(), &AuditEntry::id);
            return same != stored->end() && same->id == entry.id && (*same == entry || entry.result == "started");
        });
        if (entries.empty() || stored->size() < audit_page_entries || stored->back().id <= entries.back().id) break;
        before = stored->back().id;
    }
    return {};
}

/// The cursors of the source's pages, the oldest page first: a store with a limit drops what was written first.
Result<std::vector<std::string>> audit_cursors(CopyJob& job) {
    std::vector<std::string> cursors;
    for (std::string before;;) {
        const auto page = audit_page(*job.notes->from, before);
        if (!page) return page.error();
        if (page->empty()) return cursors;
        if (const std::size_t count = cursors.size() * audit_page_entries;
            count >= job.notes->to_traits.max_audit_entries) {
            job.result.warnings.push_back("the new store takes only the newest " + std::to_string(count) +
                                          " audit entries; keep a backup of the old one");
            return cursors;
        }
        cursors.insert(cursors.begin(), before);
        before = page->back().id;
    }
}

}  // namespace

Result<void> assign_table_id(const TablePair& table) {
    const auto id = write_key_rule(*table.to, runtime::table_id_name(table.name.table),
                                   base::to_hex(base::new_owner_id().bytes), false);
    return id ? Result<void>() : id.error();
}

// Redis cannot list its key rules, so the names come from the records and from the fleet's notes.
Result<void> copy_key_rules(CopyJob& job) {
    CopiedPart part{"key rules"};
    for (const TablePair& table : job.tables) {
        std::set<std::string> names{runtime::shard_name(table.name.table)};
        for (const auto& operation : job.fleet.operations) names.insert(operation.first);
        for (const TablePair& any : job.tables) names.insert(any.operations.begin(), any.operations.end());
        for (const std::string& name : names)
            for (const std::string& rule : {name, runtime::first_origin_name(name)})
                if (auto copied = copy_key_rule(job, table, rule, part); !copied) return copied;
    }
    job.result.parts.push_back(std::move(part));
    return {};
}

Result<void> copy_notes(CopyJob& job) {
    const auto ids = new_table_ids(job);
    if (!ids) return ids.error();
    // If the default table stays, its place notes must still learn the ids of the tables that move.
    const auto& from = job.fleet.tables.front().shard.admin;
    runtime::AdminClient& to = job.notes ? *job.notes->to : *from;
    const runtime::NoteStore fleet_notes(from, job.source.defaults.table);
    std::map<std::pair<std::string, std::string>, base::Digest> stored;
    auto done = scan_notes(to, [&](ScanPage<Note>& page) {
        for (const Note& note : page.items) stored[{note.topic, note.name}] = base::sha256(note.text);
        return Result<void>();
    });
    if (!done) return done;
    CopiedPart part{"notes"};
    done = scan_notes(*from, [&](ScanPage<Note>& page) {
        std::vector<Note> missing;
        for (Note& note : page.items) {
            if (note.topic == runtime::place_topic ? !move_place(note, *ids) : fleet_notes.topic_of(note).empty())
                continue;
            ++part.total;
            const auto old = stored.find({note.topic, note.name});
            if (old == stored.end() || (old->second != base::sha256(note.text) && !job.options.keep_extra))
                missing.push_back(std::move(note));
        }
        job.advance("notes read", page.items.size());
        (job.writes() ? part.written : part.differing) += missing.size();
        if (!job.writes() || missing.empty()) return Result<void>();
        return to.run([&](AdminSession& session, Deadline deadline) { return session.put_notes(missing, deadline); },
                      transfer_deadline());
    });
    if (done) job.add(std::move(part));
    return done;
}

Result<void> copy_audit_log(CopyJob& job) {
    const auto cursors = audit_cursors(job);
    if (!cursors) return cursors.error();
    runtime::AdminClient& to = *job.notes->to;
    CopiedPart part{"audit log"};
    for (const std::string& before : *cursors) {
        auto entries = audit_page(*job.notes->from, before);
        if (!entries) return entries.error();
        // New entries shift the newest page, which then no longer reaches the one below it.
        if (before.empty() && cursors->size() > 1 && !entries->empty() && entries->back().id != cursors->rbegin()[1])
            ++part.differing;
        part.total += entries->size();
        job.advance("audit entries read", entries->size());
        auto done = drop_stored_entries(to, before, *entries);
        if (done && job.writes() && !entries->empty()) {
            part.written += entries->size();
            done =
                to.run([&](AdminSession& session, Deadline deadline) { return session.put_audits(*entries, deadline); },
                       transfer_deadline());
            if (done) done = drop_stored_entries(to, before, *entries);
        }
        if (!done) return done;
        part.differing += entries->size();
    }
    job.add(std::move(part));
    return {};
}

}  // namespace nebis::admin
