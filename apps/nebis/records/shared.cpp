// SPDX-License-Identifier: Apache-2.0
#include "records/shared.hpp"

#include "nebis/record_lookup.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <utility>

namespace nebis::app {
namespace {

/// Only the whole table proves that a key never arrived, because the index may lag. A script relies on that proof, and
/// a person may not want to wait for it.
bool may_read_whole_table() {
    if (isatty(STDIN_FILENO) == 0 || isatty(STDERR_FILENO) == 0) return true;
    std::cerr << "It is not in the search index or among the newest records. Read the whole table? [y/N] ";
    std::string answer;
    std::getline(std::cin, answer);
    answer = CLI::detail::to_lower(CLI::detail::trim_copy(answer));
    return answer == "y" || answer == "yes";
}

}  // namespace

std::string operator_name() {
    const passwd* const user = getpwuid(getuid());      // NOLINT(concurrency-mt-unsafe): one thread calls it
    const char* const sudo = std::getenv("SUDO_USER");  // NOLINT(concurrency-mt-unsafe)
    std::array<char, 256> host{};
    (void)gethostname(host.data(), host.size() - 1);
    const std::string name = user ? user->pw_name : std::to_string(getuid());
    const bool through_sudo = sudo && *sudo != '\0' && name != sudo;
    if (through_sudo && getuid() == 0) return std::string(sudo) + "@" + host.data();
    // Any user can set the variable, so the real account comes first.
    return name + "@" + host.data() + (through_sudo ? " (sudo by " + std::string(sudo) + ")" : "");
}

Result<RecordPage> search_everywhere(const Admin& admin, const std::string& text, bool exact) {
    constexpr std::size_t enough = 50;
    Progress progress("records read; the search index does not have it, so this reads the whole table");
    const auto indexed = indexed_record_ids(admin, text);
    if (!indexed) return indexed.error();
    const auto is_named = [&](const RecordView& view) {
        return is_name_of(view, text) || std::ranges::count(*indexed, view.id) > 0;
    };
    RecordPage all;
    bool has_named = false, has_field = false;
    for (bool is_first_page = true;; is_first_page = false) {
        auto page = admin.search(text, all.next);
        if (!page) return page;
        for (RecordView& view : page->records) {
            has_named = has_named || is_named(view);
            has_field = has_field || is_field_of(view, text);
            if (std::ranges::count(all.records, view.id, &RecordView::id) == 0) all.records.push_back(std::move(view));
        }
        std::erase_if(all.records, [&](const RecordView& view) {
            if (is_named(view)) return false;
            return exact ? has_named || std::ranges::count(view.fields, text, &Header::value) == 0
                         : has_named && !is_field_of(view, text);
        });
        all.next = std::move(page->next);
        all.truncated = (page->truncated && !exact) || all.records.size() > enough;
        // After a match, it also reads the newest records, which the index may not have yet.
        const bool is_found =
            (has_named || has_field) && !all.records.empty() && (!is_first_page || (exact && has_named));
        if (is_found || all.next.empty() || all.truncated) break;
        if (exact && is_first_page && all.records.empty() && !may_read_whole_table())
            return Error(ErrorKind::rejected_input, "the record was not found, but only a part of the table was read",
                         {}, "answer yes, or use `nebis records find`")
                .with_code("search-incomplete");
        progress.advance(page->scanned);
    }
    if (all.records.size() > enough) {
        std::ranges::stable_partition(all.records, is_named);
        all.records.resize(enough);
    }
    return all;
}

Result<RecordView> find_one(const Admin& admin, const std::string& text, bool by_id_only) {
    auto shown = admin.show(text);
    if (shown) return shown;
    const std::string& code = shown.error().code();
    if (code != "record-not-found" && (code != "invalid" || by_id_only)) return shown;
    const auto found = search_everywhere(admin, text, true);
    if (!found) return found.error();
    if (found->records.empty())
        return Error(ErrorKind::rejected_input, "there is no such record", {}, "it may have expired or been purged")
            .with_code("record-not-found");
    if (by_id_only) return admin.show(text);
    if (found->records.size() == 1) return admin.show(found->records.front().id);
    std::string ids;
    for (const RecordView& view : found->records) ids += (ids.empty() ? "" : ", ") + view.id;
    return Error(ErrorKind::rejected_input, "several records match", ids,
                 "pass one id; `nebis records find` lists them");
}

std::string status_name(RecordStatus status) { return CLI::detail::to_lower(std::string(to_string(status))); }

namespace {

std::string shown_status(const RecordView& view) {
    if (view.standing) return view.awaits_acknowledgement() ? "effect stands" : "closed";
    if (!view.is_unfinished()) return status_name(view.record.status);
    if (view.progress->stopped) return "stopped";
    return view.progress->undoing ? "being undone" : "unfinished";
}

std::string next_for_request(const RequestProgress& progress) {
    if (!progress.refused_undos.empty())
        return "undo the effect by hand and settle the step " + progress.refused_undos.front() +
               " with --happened --body VALUE, or let it run again with --did-not-happen; then " +
               (progress.undoing ? "run `nebis records ask`" : "retry");
    if (progress.undoing && progress.stopped) return "undo the remaining work by hand, and settle it";
    if (progress.undoing) return "the callback for abandoned requests goes on undoing it, once no step is unknown";
    if (progress.has_difference)
        return "restore the earlier flag or code, and retry; or finish it by hand, and settle it; see also `nebis "
               "records accept --help`";
    if (progress.stopped) return "settle that step again with a usable value, or restore the earlier code; then retry";
    if (!progress.resumable)
        return "it is too old to resume, or its steps have changed; finish it by hand, and settle it";
    if (progress.has_time_limit) return "a retry before " + format_time(progress.resume_until) + " continues it";
    return "a retry continues it, once no step is unknown";
}

std::string step_remark(const StepView& step) {
    if (step.difference == "skipped") return "the last attempt skipped it";
    if (!step.difference.empty()) return "the last attempt had other arguments";
    if (step.failure_is_final) return "its failure is replayed";
    return step.started && step.record_id.empty() ? "it was started, and may have had its effect" : "";
}

}  // namespace

std::string step_label(const StepView& step) {
    return step.item.empty() ? step.name : step.name + "[" + step.item + "]";
}

void print_steps(const RequestProgress& progress) {
    std::vector<Row> rows{{"STEP", "STATUS", "ATTEMPTS", "STARTED", "UPDATED", "ID"}};
    for (const StepView& step : progress.steps) {
        const std::string name = step_label(step);
        if (step.record_id.empty())
            rows.push_back({name, "no record", "-", "-", "-", "-"});
        else
            rows.push_back({name, step.awaits_outcome ? "unknown" : status_name(step.status),
                            std::to_string(step.attempts), format_time(step.create_time), format_time(step.update_time),
                            step.record_id});
        if (std::string remark = step_remark(step); !remark.empty()) {
            rows.back().push_back(std::move(remark));
            rows.front().resize(rows.back().size(), "NOTE");
        }
    }
    print_line("");
    print_rows(rows);
    if (progress.unfinished && progress.has_time_limit && !progress.resumable)
        print_note("a step without a record may have run, because finished steps expire");
    if (progress.truncated) print_note("items may be missing; `nebis records list --operation PARENT.STEP` has all");
}

void print_records(const std::vector<RecordView>& records) {
    std::vector<Row> rows{{"ID", "OPERATION", "STATUS", "RESPONSE", "AGE", "VERSION", "CALLER", "KEY"}};
    if (std::ranges::any_of(records, [](const auto& view) { return !view.path.empty() || !view.fields.empty(); }))
        rows.front().emplace_back("REQUEST");
    for (const RecordView& view : records) {
        const Record& record = view.record;
        const std::string caller = view.tenant.empty() ? view.caller : view.tenant + "/" + view.caller;
        const std::string& key = view.parent && !view.parent->key.empty() ? view.parent->key : view.key;
        std::string request = view.path;
        for (const Header& field : view.fields)
            request += (request.empty() ? "" : " ") + field.name + "=" + field.value;
        rows.push_back({view.id, record.operation, shown_status(view),
                        view.response_status ? std::to_string(*view.response_status) : "-",
                        short_duration(std::chrono::milliseconds(record.now - record.create_time)),
                        std::to_string(record.version), caller.empty() ? "-" : caller, key.empty() ? "(hashed)" : key,
                        request});
    }
    print_rows(rows);
}

std::vector<Row> record_rows(const RecordView& view) {
    const Record& record = view.record;
    std::vector<Row> rows;
    const auto add = [&](const char* name, std::string value) {
        if (!value.empty()) rows.push_back({name, std::move(value)});
    };
    add("id", view.id);
    add("operation", record.operation);
    add("status", shown_status(view) + (view.archived ? ", archived" : ""));
    if (view.has_server_error()) {
        add("retries get", "the stored error, with the status " + std::to_string(*view.response_status));
        add("next",
            "find out whether the request had its effect, and run `nebis records settle` with --happened or "
            "--did-not-happen");
    }
    if (view.is_unfinished()) {
        add("stopped", view.progress->stop_reason);
        for (const StepView& step : view.progress->steps)
            if (step.may_have_effect)
                add("effect",
                    step_label(step) + (step.status == RecordStatus::success ? " has" : " may have") + " happened");
        add("next", next_for_request(*view.progress));
    }
    if (const auto& standing = view.standing) {
        add("left by", standing->record_id);
        for (const auto& [step, item, key] : standing->effects)
            add("effect", step_label({step, item}).append(", with the step key ").append(key));
        if (standing->count > standing->effects.size())
            add("effect", "and " + std::to_string(standing->count - standing->effects.size()) + " more");
        if (view.awaits_acknowledgement())
            add("next", "undo by hand what no listed step has undone, and run `nebis records acknowledge`");
    }
    if (view.parent) {
        add("step of", view.parent->record_id);
        add("request key", view.parent->key);
        add("item", view.parent->item);
    }
    if (const auto& cause = view.cause; cause && !(view.progress && view.progress->stopped)) {
        const bool open = view.awaits_outcome || view.is_unfinished() || record.status == RecordStatus::unknown;
        add(open ? "why" : view.progress ? "was stopped" : "was unknown", cause->summary());
        add("detail", cause->detail);
    }
    if (view.return_value) add("returns", view.return_value->is_void ? "nothing" : view.return_value->shape);
    if (view.rows_missing) add("rows", "its own transaction has rolled back, or may have; see --rows-repaired");
    add("request", view.method.empty() ? view.path : view.method + " " + view.path);
    add("request id", view.request_id);
    for (const Header& field : view.fields) rows.push_back({"field " + field.name, field.value});
    add("key", view.key.empty() ? "(only its digest is stored)" : view.key);
    if (!view.parent && view.bodies_error.empty() && view.forwarded.empty()) add("provider key", record.provider_key);
    add("caller", view.caller == "-" ? "" : view.caller);
    add("tenant", view.tenant);
    add("version", std::to_string(record.version));
    add("attempts", std::to_string(record.attempts));
    add("created", format_time(record.create_time) + " (" +
                       short_duration(std::chrono::milliseconds(record.now - record.create_time)) + " ago)");
    add("updated", format_time(record.update_time));
    if (record.status == RecordStatus::processing) add("lease ends", format_time(record.lease_expire_time));
    if (is_final(record.status)) add("expires", format_time(record.expire_time));
    add("instance", record.instance);
    for (const Header& sent : view.forwarded)
        if (sent.name == "receipt") add("receipt", sent.value);
    if (record.outcome_ref == "nebis:receipt")
        add("evidence",
            record.status == RecordStatus::fail ? "the receipt freed the key" : "the receipt shows a commit");
    else if (record.outcome_ref == "nebis:committed")
        add("evidence", "the transaction that completes the request has committed");
    else if (record.outcome_ref == "nebis:outside-receipt")
        add("evidence", "none: the service may have acted without a receipt");
    else
        add("transaction", record.outcome_ref);
    add("table", view.data_source + "/" + view.table);
    if (const auto& response = record.response)
        add("response", response->tombstone ? "not stored"
                                            : "status " + std::to_string(response->status) + ", " +
                                                  std::to_string(response->body.size()) + " bytes");
    add("bodies", view.bodies_error);
    return rows;
}

}  // namespace nebis::app
