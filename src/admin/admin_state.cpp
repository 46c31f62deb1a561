// SPDX-License-Identifier: Apache-2.0
#include "admin/admin_state.hpp"

#include "base/ascii.hpp"
#include "nebis/configuration.hpp"
#include "payload/spill_files.hpp"
#include "runtime/context/own_rows.hpp"
#include "runtime/maintenance/ended_leases.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace nebis {
namespace admin {

Result<std::optional<Located>> find_live(const Fleet& fleet, const std::string& trace_id) {
    std::optional<Located> newest;  // during a split, two tables may have the record
    for (const Table& table : fleet.tables) {
        auto found = runtime::find_record(*table.shard.store, trace_id);
        std::string bodies_error;
        if (!found && found.error().kind() == ErrorKind::corrupt) {
            bodies_error = found.error().text();
            found = find_without_bodies(table, trace_id);
        }
        if (!found) return std::move(found).error();
        if (!*found) continue;
        const auto age = [](const Record& record) { return std::tuple(record.version, record.update_time); };
        if (newest && age(**found) <= age(newest->view.record)) continue;
        newest = Located{fleet.view(**std::move(found), table, false), table};
        newest->view.bodies_error = std::move(bodies_error);
    }
    return newest;
}

namespace {

Result<std::optional<Located>> find_in_archives(const Fleet& fleet, const payload::Sealer& sealer,
                                                const std::string& trace_id) {
    std::optional<Located> newest;
    for (const Table& table : fleet.tables) {
        if (!table.shard.admin->supported()) continue;
        auto found = table.shard.admin->run(
            [&](AdminSession& session, Deadline deadline) { return session.find_archived(trace_id, deadline); });
        if (!found) return std::move(found).error();
        if (!*found || (newest && (*found)->version <= newest->view.record.version)) continue;
        Record& record = **found;
        const auto opened = sealer.open(record);
        if (!opened) {
            record.response.reset();
            record.request_body.clear();
        }
        newest = Located{fleet.view(std::move(record), table, true), table};
        if (!opened) newest->view.bodies_error = opened.error().text();
    }
    return newest;
}

}  // namespace

Result<std::optional<Record>> find_without_bodies(const Table& table, const std::string& trace_id) {
    const Deadline deadline = runtime::admin_deadline();
    auto session = table.shard.admin->store().open(deadline);
    if (!session) return std::move(session).error();
    const FindRequest request{trace_id};
    Result<FindOutcome> found = FindOutcome{};
    (*session)->find({&request, 1}, {&found, 1}, deadline);
    if (!found) return std::move(found).error();
    if (found->record) {
        found->record->response.reset();
        found->record->request_body.clear();
    }
    return std::move(found->record);
}

Error invalid(std::string message, std::string hint) {
    return Error(ErrorKind::rejected_input, std::move(message), {}, std::move(hint)).with_code("invalid");
}

bool lacks_admin_tables(const Error& error) { return runtime::lacks_admin_tables(error) || runtime::is_denied(error); }

bool Fleet::is_atomic(std::string_view operation) const {
    const auto known = operations.find(operation);
    return known == operations.end() ? atomic_by_default : known->second.info.mode == "atomic";
}

bool Fleet::has_steps(std::string_view operation) const {
    const auto known = operations.find(operation);
    return known != operations.end() && !known->second.info.steps.empty();
}

std::string Fleet::request_of(std::string_view operation) const {
    const std::string_view name = config::without_service(operation);
    const std::size_t dot = name.rfind('.');
    if (dot == std::string_view::npos) return {};
    const auto request = operations.find(std::string(name.substr(0, dot)).append(operation.substr(name.size())));
    const bool lists_it =
        request != operations.end() && std::ranges::contains(request->second.info.steps, name.substr(dot + 1));
    return lists_it ? request->first : std::string();
}

const Table* Fleet::table_of(const RecordView& view) const {
    const auto found = std::ranges::find(tables, config::TableName{view.data_source, view.table}, &Table::name);
    return found == tables.end() ? nullptr : &*found;
}

RecordView Fleet::view(Record record, const Table& table, bool archived) const {
    RecordView view = runtime::view_of(std::move(record), runtime::ViewFor::operators);
    view.data_source = table.name.data_source;
    view.table = table.name.table;
    view.archived = archived;
    if (view.standing) return view;
    if (view.parent) view.parent->operation = request_of(view.record.operation);
    const auto operation = operations.find(view.record.operation);
    view.has_resolver = operation != operations.end() && operation->second.info.has_resolver;
    if (operation != operations.end()) view.return_value = operation->second.return_value();
    const bool abandoned = runtime::lease_has_ended(view.record) && !is_atomic(view.record.operation);
    view.awaits_outcome = !archived && (abandoned || view.record.status == RecordStatus::unknown);
    if (view.progress) {
        RequestProgress& progress = *view.progress;
        progress.unfinished = std::exchange(view.awaits_outcome, false);
        const auto is_declared = [&](const StepView& step) {
            if (!progress.has_time_limit && !step.started) return true;
            return operation == operations.end() || std::ranges::count(operation->second.info.steps, step.name) > 0;
        };
        progress.resumable = progress.unfinished && !progress.stopped && !progress.undoing &&
                             view.record.now < progress.resume_until &&
                             std::ranges::all_of(progress.steps, is_declared);
    }
    if (abandoned)
        view.cause = {.kind = "lost-owner", .request_id = view.request_id, .method = view.method, .path = view.path};
    view.rows_missing = may_lack_rows(view);
    return view;
}

bool Fleet::may_lack_rows(const RecordView& view) const {
    const auto operation = operations.find(view.record.operation);
    const RecordStatus status = view.record.status;
    const bool is_failed_step = view.parent && (status == RecordStatus::fail || status == RecordStatus::rejected);
    const bool may_be_settled =
        view.awaits_outcome || view.is_unfinished() || view.has_server_error() || is_failed_step;
    return may_be_settled && operation != operations.end() &&
           runtime::may_lack_rows(operation->second.has_own_rows, view.record);
}

std::string Fleet::stored_name(std::string_view operation, const config::Settings& settings) const {
    std::string name(operation);
    if (name.empty() || operations.contains(name)) return name;
    const auto own = config::resolve_written(settings, name);
    return own && operations.contains(config::stored_name(*own)) ? config::stored_name(*own) : name;
}

}  // namespace admin

Admin::Admin(Engine engine) : state_(std::make_shared<State>(std::move(engine))) {}

Result<Admin> Admin::open(const Configuration& configuration, const Drivers& drivers,
                          std::function<void(const std::string& line)> log) {
    config::Settings settings = configuration.settings();
    settings.reporting.analysis = settings.reporting.canary = false;
    for (auto& [name, source] : settings.data_sources) {
        source.create_schema = false;
        source.values.erase("create-schema");
    }
    auto core = runtime::Core::make(
        {.drivers = drivers, .options = {.sets = {}, .background = false}, .log = std::move(log)}, std::move(settings));
    if (!core) return std::move(core).error();
    return Admin(Engine(*std::move(core)));
}

const Engine& Admin::engine() const noexcept { return state_->engine; }

Result<admin::Fleet> Admin::State::survey() {
    if (core.inherited()) return base::forked_error();
    const config::Settings& settings = core.context()->settings;
    admin::Fleet fleet;
    fleet.atomic_by_default = settings.defaults.mode == Mode::atomic;
    std::vector<config::TableName> names{{settings.defaults.data_source, settings.defaults.table}};
    const auto add_table = [&](config::TableName name) {
        if (std::ranges::find(names, name) == names.end()) names.push_back(std::move(name));
    };
    const auto add_tables = [&](const runtime::OperationNote& note) {
        for (std::string_view table : note.info.tables) {
            const std::string_view data_source = base::next_piece(table, '/');
            add_table({std::string(data_source), std::string(table)});
        }
    };
    for (config::TableName& name : config::record_tables_of(settings.defaults)) add_table(std::move(name));

    // An announcement overrides the configuration, because it includes the policy in the service's code.
    for (const auto& [name, overrides] : settings.operations)
        if (const auto resolved = config::resolve_written(settings, name))
            add_tables(fleet.operations[config::stored_name(*resolved)] =
                           runtime::OperationNote::of(settings, *resolved));
    const std::size_t configured = names.size();
    const auto announced = notes().starting_with(runtime::operation_topic, {}, 1'000);
    fleet.has_notes = announced.has_value();
    if (!announced && !runtime::lacks_admin_tables(announced.error())) fleet.blocking = announced.error();
    for (const Note& note : announced ? *announced : std::vector<Note>())
        fleet.operations[note.name] = runtime::OperationNote::read(note);
    for (const auto& operation : core.registry().list()) {
        runtime::OperationNote& note = fleet.operations[operation->stored_name];
        note = runtime::OperationNote::of(settings, *operation);
        if (operation->answers_questions()) note.info.has_resolver = true;
    }
    for (const auto& [name, note] : fleet.operations) add_tables(note);

    for (std::size_t i = 0; i < names.size(); ++i) {
        auto shard = core.registry().open_table_for_operators(names[i]);
        if (!shard) {
            // An announcement may outlast its table.
            const bool gone = i >= configured && shard.error().kind() == ErrorKind::misconfigured;
            if (!gone && !fleet.blocking) fleet.blocking = shard.error();
            fleet.failed.emplace_back(names[i], std::move(shard).error());
        } else if (std::ranges::none_of(fleet.tables, [&](const auto& t) { return t.shard.store == shard->store; })) {
            fleet.tables.push_back({names[i], *std::move(shard)});
        }
    }
    return fleet;
}

Result<admin::Fleet> Admin::State::fleet() {
    auto found = survey();
    if (found && found->blocking) return *found->blocking;
    return found;
}

Result<std::optional<admin::Located>> Admin::State::locate(const admin::Fleet& fleet, const std::string& trace_id) {
    const runtime::EngineContext& context = *core.context();
    auto found = admin::find_live(fleet, trace_id);
    if (found && !*found) found = admin::find_in_archives(fleet, *context.sealing, trace_id);
    if (!found || !*found) return found;
    RecordView& view = (*found)->view;
    if (auto& response = view.record.response; response && payload::is_spilled(*response))
        response = context.answer_files.whole(*response);
    runtime::add_cause(fleet.has_notes ? &notes() : nullptr, view);
    remember(view);
    return found;
}

void Admin::State::remember(const RecordView& view) {
    constexpr std::size_t generation_size = 10'000;
    const std::lock_guard lock(mutex_);
    if (recent_.size() >= generation_size) older_ = std::exchange(recent_, {});
    recent_[view.id] = view.record.trace_id;
}

std::optional<std::string> Admin::State::recall(const std::string& record_id) {
    const std::lock_guard lock(mutex_);
    for (const auto* generation : {&recent_, &older_})
        if (const auto found = generation->find(record_id); found != generation->end()) return found->second;
    return std::nullopt;
}

}  // namespace nebis
