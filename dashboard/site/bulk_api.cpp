// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/bulk_api.hpp"

#include "base/ascii.hpp"
#include "base/platform/memory.hpp"
#include "dashboard/site/bulk_jobs.hpp"
#include "dashboard/site/problem.hpp"
#include "dashboard/site/record_filter.hpp"
#include "dashboard/site/uploads.hpp"
#include "identify/body/content_encoding.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>

namespace nebis::dashboard {
namespace {

constexpr std::size_t default_job_rows = 100, max_job_rows = 100'000;

/// For reading one file in a gateway. With its upload, the file then adds less than 100 MiB.
constexpr std::size_t max_file_memory = std::size_t{80} << 20;

/// With gzip, a file of several megabytes fits into the limit for a request's body.
std::string file_content(const ApiCall& call, const Input& file) {
    if (file.has("upload") && !file.has("content"))
        return call.uploads.bytes(file.word("upload"), call.visitor.actor());
    file.require("content", "send the file's bytes in base64, or the id of an `upload`");
    if (file.has("upload")) refuse_parameter("upload", "does not go with `content`");
    std::string sent = file.bytes("content");
    if (!sent.starts_with("\x1F\x8B")) return sent;
    auto bytes = identify::gunzipped(sent, bulk::max_file_bytes);
    if (!bytes)
        refuse_parameter("content", "is damaged gzip data, or expands to more than " +
                                        std::to_string(bulk::max_file_bytes >> 20) + " MiB");
    return *std::move(bytes);
}

bulk::File bulk_file_of(const ApiCall& call, const Input& input) {
    bulk::File file{.bytes = file_content(call, input),
                    .match = input.texts("match", max_search_bytes),
                    .outcome_column = input.text("outcome_column", max_search_bytes),
                    .encoding = input.text("encoding", max_name_bytes),
                    .sheet = input.text("sheet", max_search_bytes)};
    for (const Header& meaning : input.named_texts("outcomes", max_name_bytes))
        file.outcomes.emplace_back(meaning.name, parsed("outcomes", bulk::parse_outcome(meaning.value)));
    if (const std::string delimiter = input.text("delimiter", 1); !delimiter.empty())
        file.delimiter = delimiter.front();
    file.amount_unit = input.document("amount_unit").value_or("");
    const std::string sign = input.word("amount_sign");
    if (!sign.empty() && sign != "positive" && sign != "negative")
        refuse_parameter("amount_sign", "must be positive or negative");
    file.negative_amounts = sign == "negative";
    if (call.settings.shares_process) {
        const std::size_t memory = std::min(max_file_memory, platform::spare_memory() / 2);
        file.max_memory_bytes = memory > file.bytes.size() ? memory - file.bytes.size() : 1;
    }
    return file;
}

bulk::Verb bulk_verb_of(const Input& input) {
    for (const auto verb : {bulk::Verb::settle, bulk::Verb::purge, bulk::Verb::ask})
        if (input.word("action") == bulk::to_string(verb)) return verb;
    refuse_parameter("action", "must be settle, purge or ask");
}

std::vector<bulk::Selected> bulk_selection_of(const Input& input) {
    std::vector<bulk::Selected> selection;
    for (const Input& record : input.objects("records", {"id", "version", "status"})) {
        for (const char* name : {"id", "version", "status"})
            record.require(name, "give each of `records` with its id, version and status as you saw them");
        selection.push_back({record.word("id"), record.number("version", 0, INT64_MAX),
                             parsed("status", parse_record_status(record.word("status")))});
    }
    if (selection.empty()) refuse_parameter("records", "is empty");
    return selection;
}

RecordFilter bulk_filter_of(const Input& input) {
    const std::vector<std::string_view> names{"status", "operation",       "from",       "to",
                                              "order",  "response_status", "caller",     "contains",
                                              "fields", "unsettled",       "unfinished", "standing"};
    const Input filter = input.object("filter", names);
    // An unset variable in a script must not widen the action to all records.
    for (const auto name : names)
        if (const auto value = filter.document(name); value && base::trim(*value).empty())
            refuse_parameter(name, "is empty", "give it a value, or leave it out");
    return record_filter_of(filter);
}

/// A JSON body is kept as written, and many JSON writers escape the non-ASCII letters of a placeholder's name.
std::string with_unescaped_placeholders(std::string_view body) {
    std::string result;
    for (;;) {
        const std::size_t start = body.find("{{"), end = body.find("}}", start);
        if (end == std::string_view::npos) return result.append(body);
        const std::string written(body.substr(start, end - start));
        boost::system::error_code error;
        const auto name = boost::json::parse('"' + written + '"', error);
        result.append(body.substr(0, start)).append(error ? written : std::string(name.get_string()));
        body.remove_prefix(end);
    }
}

bulk::ResponseTemplate response_template_of(const Input& input, std::string_view name) {
    const Input response = input.object(name, {"status", "body", "content_type", "exception_type", "headers"});
    bulk::ResponseTemplate result{response.document("status").value_or(""), response.document("body"),
                                  response.named_texts("headers", max_search_bytes)};
    if (result.body) result.body = with_unescaped_placeholders(*result.body);
    if (result.status.ends_with(".0")) result.status.resize(result.status.size() - 2);  // like Input::number
    if (std::string type = response.text("content_type", max_name_bytes); !type.empty())
        result.headers.push_back({"Content-Type", std::move(type)});
    if (const std::string type = response.text("exception_type", max_name_bytes); !type.empty())
        result.headers.push_back(exception_type_header(type).value());
    return result;
}

std::shared_ptr<BulkJob> job_of(const ApiCall& call) { return call.jobs.find(call.id, call.visitor.actor()); }

}  // namespace

std::string serve_upload(const ApiCall& call) {
    const Input& input = call.input;
    input.require("content", "send a piece of the file in base64");
    const std::string id =
        call.uploads.put(input.word("id"), call.visitor.actor(),
                         input.number("offset", 0, bulk::max_file_bytes).value_or(0), input.bytes("content"));
    return base::JsonObject().text("id", id).str();
}

std::string serve_file_columns(const ApiCall& call) {
    const auto turn = call.jobs.wait_to_read_file();
    return bulk::to_json(bulk::inspect(bulk_file_of(call, call.input)).value());
}

std::string serve_new_job(const ApiCall& call) {
    const Input& input = call.input;
    bulk::Request request{.verb = bulk_verb_of(input),
                          .response = response_template_of(input, "response"),
                          .refusal = response_template_of(input, "refusal"),
                          .again = input.flag("again"),
                          .free_unmentioned = input.flag("free_unmentioned"),
                          .complete = input.flag("complete"),
                          .explained = input.texts("explained", max_search_bytes),
                          .rows_repaired = input.flag("rows_repaired")};
    if (input.has("booking_delay"))
        request.booking_delay = parsed("booking_delay", bulk::parse_booking_delay(input.word("booking_delay")));
    if (input.has("records")) request.selection = bulk_selection_of(input);
    if (input.has("filter")) request.filter = bulk_filter_of(input);
    FileTurn turn;
    if (input.has("file")) {
        turn = call.jobs.wait_to_read_file();
        request.file =
            bulk_file_of(call, input.object("file", {"content", "upload", "sheet", "encoding", "delimiter", "match",
                                                     "outcome_column", "outcomes", "amount_unit", "amount_sign"}));
    }
    if (input.has("outcome")) request.outcome = parsed("outcome", bulk::parse_outcome(input.word("outcome")));
    return call.jobs.start(call.admin, std::move(request), call.visitor.actor(), std::move(turn))
        ->json(default_job_rows);
}

std::string serve_job(const ApiCall& call) {
    return job_of(call)->json(call.input.number("rows", 0, max_job_rows).value_or(default_job_rows));
}

std::string serve_apply_job(const ApiCall& call) {
    call.input.require("count", "send the count of the plan");
    const std::size_t count = call.input.number("count", 0, bulk::max_records).value_or(0);
    const std::size_t to_free = call.input.number("to_free", 0, bulk::max_records).value_or(0);
    const std::string reason = call.input.text("reason", max_reason_bytes);
    // The core checks this too, but its error would end the job.
    if (base::trim(reason).empty()) refuse(400, "reason-missing", "`reason` is missing", "it goes into the audit log");
    const auto job = job_of(call);
    call.jobs.confirm(job, count, to_free, {call.visitor.actor(), "api " + call.client, reason});
    return job->json(default_job_rows);
}

std::string serve_stop_job(const ApiCall& call) {
    const auto job = job_of(call);
    job->stop();
    return job->json(default_job_rows);
}

}  // namespace nebis::dashboard
