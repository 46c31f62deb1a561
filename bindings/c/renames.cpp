// SPDX-License-Identifier: Apache-2.0
// The C functions by which a program that names its operations after its code notices that the code was renamed.
#include "errors.hpp"
#include "handles.hpp"
#include "nebis/operators.h"
#include "runtime/engine/core.hpp"
#include "runtime/engine/earlier_records.hpp"

namespace nebis::c {
namespace {

constexpr std::string_view source_topic = "source";
constexpr std::size_t max_sources = 5'000;
constexpr std::chrono::milliseconds source_retention = std::chrono::days(730);

/// Null if the engine does not compare configurations.
const runtime::NoteStore* notes_of_sources(const nebis_engine& engine) {
    const runtime::Core& core = *engine.open->engine.core();
    return core.context()->settings.key_rule_guard && core.notes().client().supported() ? &core.notes() : nullptr;
}

}  // namespace
}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_list_sources(nebis_engine* engine, char** lines) {
    if (!engine || !lines) return api::misuse("nebis_list_sources: an argument is null");
    return api::guarded([&] {
        std::string text;
        if (const auto* notes = api::notes_of_sources(*engine)) {
            auto found = notes->starting_with(api::source_topic, "", api::max_sources);
            if (!found) nebis::runtime::check_unreadable_notes(found.error()).value();
            for (const nebis::Note& note : found ? *std::move(found) : std::vector<nebis::Note>())
                if (!note.text.empty()) text.append(note.name).append("\t").append(note.text).append("\n");
        }
        return api::give(text, lines);
    });
}

nebis_status nebis_note_sources(nebis_engine* engine, const char* const* lines) {
    if (!engine || !lines) return api::misuse("nebis_note_sources: an argument is null");
    return api::guarded([&] {
        std::vector<nebis::Note> all;
        for (const char* const* next = lines; *next; ++next) {
            const std::string_view line = *next;
            const std::size_t tab = line.find('\t');
            if (tab == line.npos || line.find('\n') != line.npos)
                return api::misuse("nebis_note_sources: each line must have a name, a tab and a source");
            all.push_back({std::string(api::source_topic), std::string(line.substr(0, tab)),
                           std::string(line.substr(tab + 1)), api::source_retention.count()});
        }
        if (const auto* notes = api::notes_of_sources(*engine); notes && !all.empty())
            notes->put(std::move(all)).value();
        return NEBIS_OK;
    });
}

nebis_status nebis_check_renamed(nebis_operation* operation, const char* const* gone) {
    if (!operation || !gone) return api::misuse("nebis_check_renamed: an argument is null");
    return api::guarded([&] {
        std::vector<std::string> names;
        for (const char* const* next = gone; *next; ++next) names.emplace_back(*next);
        const nebis::runtime::NoteStore& notes = operation->open->engine.core()->notes();
        nebis::runtime::check_renamed(notes, *operation->operation.state(), names).value();
        return NEBIS_OK;
    });
}
