// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/asking.hpp"

#include "identify/body/canonical.hpp"
#include "runtime/backend/parallel.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace nebis::bulk {
namespace {

/// An instance writes its answers after at most five seconds of asking, once in each round.
constexpr std::chrono::seconds answer_patience{15}, recheck_interval{6}, repost_interval{40};

/// A request with steps is PROCESSING while its callback runs.
bool is_decided(const Record& record) {
    if (identify::has_steps_flag(record.request_hash.scheme)) return is_final(record.status);
    return record.status != RecordStatus::unknown;
}

/// No instance answers a question whose record a retry or recovery has decided meanwhile.
void add_decided_elsewhere(const admin::Table& table, const std::vector<runtime::Question>& open,
                           std::map<std::string, std::string>& answers) {
    std::vector<char> decided(open.size());
    runtime::for_each_in_parallel(open.size(), runtime::batch_threads, [&](std::size_t i) {
        const auto found = runtime::find_record(*table.shard.store, open[i].trace_id);
        decided[i] = static_cast<char>(found && (!*found || is_decided(**found)));
    });
    for (std::size_t i = 0; i < open.size(); ++i)
        if (decided[i] != 0) answers.emplace(open[i].id, "stale");
}

}  // namespace

Result<std::map<std::string, std::string>> ask_resolvers(Admin::State& state, const admin::Table& table,
                                                         std::vector<runtime::Question> questions,
                                                         const std::function<bool(std::size_t)>& keep_waiting) {
    const runtime::NoteStore& notes = state.notes();
    const auto now = [] { return std::chrono::steady_clock::now(); };
    const auto unsure = [](const Error& error) {
        return Error(ErrorKind::maybe_applied, error.message(), error.detail());
    };
    std::ranges::sort(questions, {}, &runtime::Question::id);
    std::map<std::string, std::string> answers;
    Deadline give_up = now() + answer_patience, recheck = now() + recheck_interval, repost = now();
    while (!questions.empty()) {
        if (now() >= repost) {  // a question expires after a minute
            if (auto posted = runtime::post_questions(notes, questions); !posted) return unsure(posted.error());
            repost = now() + repost_interval;
        }
        if (const auto here = state.core.registry().find_stored(questions.front().operation);
            here && here->answers_questions())
            (void)runtime::answer_questions(*state.core.context(), notes, [&](std::string_view name) {
                return name == here->stored_name ? here : nullptr;
            });
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
        auto found = runtime::answers_between(notes, questions.front().id, questions.back().id);
        if (!found) return unsure(found.error());
        if (now() >= recheck) {
            add_decided_elsewhere(table, questions, *found);
            recheck = now() + recheck_interval;
        }
        const std::size_t before = answers.size();
        for (const runtime::Question& question : questions) answers.insert(found->extract(question.id));
        if (answers.size() > before) {
            give_up = now() + answer_patience;
            recheck = now() + recheck_interval;
        }
        const bool ending = !keep_waiting(answers.size()) || now() >= give_up;
        const auto is_closed = [&](const runtime::Question& question) {
            return ending || answers.contains(question.id);
        };
        std::vector<std::string> closed;
        for (const runtime::Question& question : questions)
            if (is_closed(question)) closed.push_back(question.id);
        std::erase_if(questions, is_closed);
        (void)runtime::withdraw_questions(notes, closed);  // otherwise they expire
    }
    return answers;
}

}  // namespace nebis::bulk
