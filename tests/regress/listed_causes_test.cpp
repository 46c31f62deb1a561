// SPDX-License-Identifier: Apache-2.0
// A list reads the causes of its unknown outcomes in a few statements, not in one for each record.
#include "nebis/sqlite.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "support/temporary_folder.hpp"
#include "telemetry/log.hpp"

#include <gtest/gtest.h>

#include <sqlite3.h>

#include <string>
#include <string_view>
#include <vector>

namespace nebis {
namespace {

int note_reads = 0;

int count_note_reads(sqlite3* connection, char**, const sqlite3_api_routines*) {
    const auto count = [](unsigned, void*, void*, void* text) {
        const std::string_view sql = static_cast<const char*>(text);
        if (sql.contains("SELECT") && sql.contains("idempotent_note")) ++note_reads;
        return 0;
    };
    return sqlite3_trace_v2(connection, SQLITE_TRACE_STMT, count, nullptr);
}

TEST(ListedCauses, TakeAFewStatementsForAPage) {
    const test::TemporaryFolder folder;
    sqlite::Options options;
    options.path = folder.file("records.db");
    options.create_schema = true;
    const auto counter = reinterpret_cast<void (*)()>(&count_note_reads);
    ASSERT_EQ(sqlite3_auto_extension(counter), SQLITE_OK);
    const runtime::NoteStore notes(std::make_shared<runtime::AdminClient>(sqlite::store(options)), "records");

    // Every tenth record has no note. The others have two, which a page's end may separate.
    std::vector<RecordView> views(3'000);
    std::vector<Note> batch;
    for (std::size_t i = 0; i < views.size(); ++i) {
        const std::string key = std::to_string(i);
        views[i].id = telemetry::key_hash(key);
        views[i].record.status = RecordStatus::unknown;
        views[i].record.version = 7;
        if (i % 10 != 0) {
            batch.push_back(runtime::cause_note({.trace_id = key, .version = 7, .witness = "attempt", .detail = key}));
            batch.push_back(runtime::cause_note({.trace_id = key, .version = 7, .witness = "duplicate", .path = key}));
        }
        if (i % 500 == 499)
            notes.put(std::exchange(batch, {}), Deadline::clock::now() + std::chrono::minutes(1)).value();
    }
    // Three records are cheaper to read singly.
    for (const auto& [size, max_reads] : {std::pair{3, 3}, {50, 10}, {1'000, 7}}) {
        std::vector<RecordView> page(views.begin(), views.begin() + size);
        note_reads = 0;
        runtime::add_causes(&notes, page);
        EXPECT_GT(note_reads, 0);
        EXPECT_LE(note_reads, max_reads) << size;
        for (std::size_t i = 0; i < page.size(); ++i) {
            const std::string expected = i % 10 == 0 ? "" : std::to_string(i);
            EXPECT_EQ(page[i].cause.value().detail, expected);
            EXPECT_EQ(page[i].cause.value().path, expected);
        }
    }
    sqlite3_cancel_auto_extension(counter);
}

}  // namespace
}  // namespace nebis
