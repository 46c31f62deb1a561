// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/earlier_records.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "base/platform/program_name.hpp"
#include "identify/upgrade.hpp"
#include "runtime/context/previous_key.hpp"
#include "runtime/engine/fleet_checks.hpp"
#include "runtime/reporting/operation_note.hpp"

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

namespace nebis::runtime {
namespace {

/// How long other instances may go on with the old routes.
constexpr std::chrono::milliseconds rollout_time = std::chrono::hours(1);
constexpr std::chrono::milliseconds place_refresh = std::chrono::days(1);
/// How the gateway begins `Arrival::served_by`, before the addresses.
constexpr std::string_view upstream_prefix = "the upstream ";
/// The wait for a table that the operation does not use, whose server may be down.
constexpr std::chrono::milliseconds probe_time = std::chrono::seconds(1);

Result<std::optional<std::string>> stored_rule(AdminClient& admin, const std::string& name, Deadline deadline) {
    return admin.run([&](AdminSession& session, Deadline until) { return session.key_rule(name, until); }, deadline);
}

/// True if a record that was created before `before` (0: at any time) could still answer a retry.
Result<bool> can_answer(AdminClient& admin, const std::string& name, StoreMillis before = 0) {
    using enum RecordStatus;
    for (const auto& statuses : {std::vector{processing, unknown}, std::vector{success, rejected, marked}}) {
        const RecordQuery newest{.operation = name, .statuses = statuses, .to = before, .limit = 100};
        const auto records =
            admin.run([&](AdminSession& session, Deadline deadline) { return session.list(newest, deadline); });
        if (!records) return records.error();
        if (std::ranges::any_of(*records,
                                [](const Record& one) { return !is_final(one.status) || one.expire_time > one.now; }))
            return true;
    }
    return false;
}

Result<bool> has_unknown_outcome(AdminClient& admin, const std::string& name) {
    for (const RecordStatus status : {RecordStatus::unknown, RecordStatus::processing}) {
        const RecordQuery oldest{.operation = name, .statuses = {status}, .oldest_first = true, .limit = 100};
        const auto records =
            admin.run([&](AdminSession& session, Deadline deadline) { return session.list(oldest, deadline); });
        if (!records) return records.error();
        for (const Record& record : *records)
            if (status == RecordStatus::unknown || record.lease_expire_time <= record.now) return true;
    }
    return false;
}

/// A gateway knows its application by the addresses of its instances.
std::vector<Application> upstreams_in(const std::string& served_by) {
    constexpr std::size_t most_addresses = 64;
    std::vector<Application> all;
    if (!served_by.starts_with(upstream_prefix)) return all;
    std::istringstream addresses(served_by.substr(upstream_prefix.size()));
    for (std::string address; all.size() < most_addresses && addresses >> address;)
        all.push_back({base::valid_text(address, 200), {}});
    return all;
}

bool is_missing_table(const Error& error) { return lacks_admin_tables(error) || error.code().ends_with("-no-table"); }

/// Adopted rows are older than all others. If the list fails or is slow, each request checks for itself.
bool may_have_adopted_rows(AdminClient& admin, const std::string& name) {
    constexpr std::size_t page = 100;
    for (const RecordStatus status : {RecordStatus::success, RecordStatus::processing, RecordStatus::unknown}) {
        const RecordQuery oldest{.operation = name, .statuses = {status}, .oldest_first = true, .limit = page};
        const auto records =
            admin.run([&](AdminSession& session, Deadline deadline) { return session.list(oldest, deadline); },
                      std::chrono::steady_clock::now() + probe_time);
        if (!records) return !is_missing_table(records.error()) && !is_denied(records.error());
        // The oldest may have expired, and later ones not.
        if (std::ranges::any_of(*records, is_adopted_row)) return true;
    }
    return false;
}

Result<void> require_acceptance(const NoteStore& notes, bool has_notes, const config::OperationSettings& settings,
                                const HidingChange& change, const std::string& how_to_keep) {
    if (!settings.accept_key_rule.empty() && change.digest.starts_with(settings.accept_key_rule)) {
        (void)change.accept(notes);
        return {};
    }
    if (has_notes) {
        const auto accepted = change.accepted(notes);
        if (!accepted) return accepted.error();
        if (*accepted) return {};
    }

    const std::string problem = "with this configuration, " + change.description + ", so their retries would run again";
    const std::string remedy = "to keep them, " + how_to_keep;
    (void)change.note_refusal(notes, config::stored_name(settings));
    return Error(ErrorKind::misconfigured, "operation '" + settings.operation + "': " + problem, {},
                 remedy + "; to go on without them, run `nebis config accept '" + settings.operation +
                     "'`, or set accept-key-rule: " + change.digest.substr(0, 16))
        .with_code("records-hidden");
}

}  // namespace

Result<void> check_renamed(const NoteStore& notes, const OperationState& operation, std::span<const std::string> gone) {
    const config::OperationSettings& settings = operation.settings;
    std::string names;
    for (const std::string& name : gone)
        for (const Shard& shard : operation.shards.all()) {
            if (!shard.admin->supported()) continue;
            const auto live = can_answer(*shard.admin, config::stored_name(name, settings.service));
            if (!live) return live.error();
            if (!*live) continue;
            names += (names.empty() ? "'" : " and '") + name + "'";
            break;
        }
    if (names.empty()) return {};
    const HidingChange change{base::to_hex(base::sha256("renamed " + names + "@" + settings.service)),
                              "the records of " + names + " no longer answer"};
    return require_acceptance(notes, true, settings, change, "give the operation its earlier name");
}

Result<void> check_unreadable_notes(const Error& error) {
    if (lacks_admin_tables(error)) return {};
    const std::string problem =
        "the notes about earlier configurations cannot be read, so a renamed route or a moved "
        "table could run retries again";
    return Error(error.kind(), problem + ": " + error.message(), error.detail(), error.hint()).with_code(error.code());
}

EarlierRecords::EarlierRecords(const EngineContext& context, const Backends& backends, const NoteStore& notes,
                               const Input& input)
    : context_(context),
      backends_(backends),
      notes_(notes),
      in_(input),
      guarded_(context.settings.key_rule_guard && input.first_table.admin->supported()),
      here_{input.settings.service, config::record_tables_of(input.settings).front(), input.table_id,
            base::valid_text(
                input.arrival.served_by.empty() ? "the program " + platform::program_name() : input.arrival.served_by,
                500),
            wall_clock()} {}

Result<void> EarlierRecords::read_places() {
    if (!guarded_ || here_.table_id.empty()) return {};
    auto places = retry_at_startup(*context_.telemetry->log, here_.table.data_source, start_deadline(context_),
                                   [&] { return PlaceNote::read(notes_, in_.settings.operation); });
    if (!places) return check_unreadable_notes(places.error());
    has_notes_ = true;
    for (PlaceNote& place : *places) {
        if (place.service == here_.service && place.table_id == here_.table_id)
            known_ = std::move(place);
        else
            places_.push_back(std::move(place));
    }
    return {};
}

/// It does not wait for a record, because both applications may start before the first request.
Result<void> EarlierRecords::check_application() {
    constexpr std::size_t most_earlier_applications = 8;
    std::vector<Application>& all = here_.applications;
    if (known_) all = known_->applications;
    const std::vector<Application> own =
        in_.application.is_known() ? std::vector{in_.application} : upstreams_in(in_.arrival.served_by);
    const auto is_noted = [&](const Application& one) { return std::ranges::count(all, one) > 0; };
    if (!here_.service.empty() || std::ranges::all_of(own, is_noted)) return {};
    const bool is_same = in_.is_served_already || in_.settings.previous_service == config::unnamed_service ||
                         std::ranges::find_first_of(all, own, &Application::may_be) != all.end();
    if (!all.empty() && !is_same)
        return Error(ErrorKind::misconfigured,
                     "operation '" + in_.settings.operation + "' belongs to the application '" + all.front().title() +
                         "', and this one is '" + own.front().title() + "', so each would skip what the other has done",
                     {},
                     "if this is the same service, set previous-service: unnamed, which moves no record; if it is "
                     "another one, give it a name with `service`")
            .with_code("other-application");
    std::erase_if(all, [&](const Application& one) { return std::ranges::count(own, one) > 0; });
    all.resize(std::min(all.size(), most_earlier_applications));
    all.insert(all.begin(), own.begin(), own.end());
    return {};
}

Result<void> EarlierRecords::check() {
    if (auto read = read_places(); !read) return read;
    if (auto checked = check_application(); !checked) return checked;
    if (auto followed = follow_configured_names(); !followed) return followed;
    if (auto followed = follow_moves(); !followed) return followed;
    // Without notes, nothing tells a first start from a later one, and no change could be accepted.
    if (!has_notes_) return {};
    if (auto checked = check_mode(); !checked) return checked;

    std::vector<Location> locations;
    add_other_places(locations);
    add_unannounced_places(locations);
    if (auto added = add_possible_moves(locations); !added) return added;
    std::vector<Location> hidden;
    for (Location& location : locations) {
        const auto live = has_live_records(location);
        if (!live && is_own_table(location)) return live.error();
        // An unused data source may be down. Only a table that an instance has announced is likely to have records.
        if (live ? *live : !location.table_id.empty())
            hidden.push_back(std::move(location));
        else if (!live)
            warnings_.push_back(
                "could not check whether " + location.table.data_source + "/" + location.table.table +
                " has earlier records of this operation, whose retries would run again: " + live.error().text());
    }
    // An operation that has records here but no note ran here under an earlier release, or its records were copied.
    if (!hidden.empty() && !known_) {
        const auto ran_here = has_live_records({in_.settings.operation, here_.service, here_.table, here_.table_id});
        if (!ran_here) return ran_here.error();
        if (*ran_here) hidden.clear();
    }
    for (const Location& location : hidden)
        if (auto accepted = refuse_unless_accepted(location); !accepted) return accepted;
    if (hidden.empty() && !in_.reload) warn_of_other_services();
    return {};
}

void EarlierRecords::apply(OperationState& state, std::vector<std::string>& warnings) {
    if (in_.settings.scope != Scope::shared && in_.first_table.admin->supported()) {
        std::vector<std::string> names{state.stored_name};
        for (const identify::Identifier& earlier : names_) names.push_back(earlier.rules().stored_operation);
        for (std::string& name : names)
            if (may_have_adopted_rows(*in_.first_table.admin, name)) state.adopted_names.push_back(std::move(name));
    }
    state.previous_names = std::move(names_);
    state.arrival = {in_.arrival.served_by, std::move(moves_), {}};
    warnings.insert(warnings.end(), warnings_.begin(), warnings_.end());
    const auto is_newer = [&](const PlaceNote& place) {
        return place.service == here_.service && place.time >= known_->time;
    };
    const bool current = known_ && known_->served_by == here_.served_by && known_->table == here_.table &&
                         known_->applications == here_.applications &&
                         known_->time > here_.time - place_refresh.count() && std::ranges::none_of(places_, is_newer);
    // If the write fails, the next start repeats the checks.
    if (has_notes_ && !current) (void)here_.write(notes_, in_.settings.operation);
}

// ---- records that are still looked up

Result<void> EarlierRecords::follow_configured_names() {
    const config::OperationSettings& settings = in_.settings;
    std::vector<std::string> operations = settings.previous_names, services{settings.service};
    operations.insert(operations.begin(), settings.operation);
    if (!settings.previous_service.empty())
        services.push_back(settings.previous_service == config::unnamed_service ? "" : settings.previous_service);
    for (const std::string& service : services)
        for (const std::string& operation : operations) {
            const auto location = follow(operation, service);
            if (!location) return location.error();
            if (!*location) continue;
            const auto live = has_live_records(**location);
            if (!live) return live.error();
            if (!*live) continue;
            return Error(ErrorKind::misconfigured,
                         "operation '" + settings.operation + "' cannot use the records of '" +
                             config::stored_name(operation, service) + "', which has another key rule or table",
                         {}, "use the same key rule and table, or remove it from previous-names and previous-service")
                .with_code("records-hidden");
        }
    return {};
}

Result<void> EarlierRecords::follow_moves() {
    for (const Arrival::Source& source : in_.arrival.moved_from) {
        const StoreMillis rolled_out = source.since + rollout_time.count();
        if (here_.time > rolled_out + in_.settings.retention.count()) {
            const auto needed =
                can_answer(*in_.first_table.admin, config::stored_name(source.operation, here_.service), rolled_out);
            if (needed && !*needed) continue;
        }
        const auto location = follow(source.operation, here_.service);
        if (!location) return location.error();
        if (!*location) {
            moves_.push_back(source);
            continue;
        }
        const auto live = has_live_records(**location);
        if (!live && is_own_table(**location)) return live.error();
        if (live && !*live) continue;
        if (auto accepted = refuse_unless_accepted(**location); !accepted) return accepted;
    }
    return {};
}

bool EarlierRecords::followed(const std::string& stored_name) const {
    return std::ranges::any_of(names_, [&](const auto& name) { return name.rules().stored_operation == stored_name; });
}

auto EarlierRecords::follow(const std::string& operation, const std::string& service)
    -> Result<std::optional<Location>> {
    const std::string name = config::stored_name(operation, service);
    if (name == config::stored_name(in_.settings) || followed(name)) return std::optional<Location>();
    const std::string remedy = "give the route the same caller, hosts, key rule and table as '" + operation + "' had";
    if (has_notes_) {
        auto places = PlaceNote::read(notes_, operation);
        if (!places) return std::move(places).error();
        std::erase_if(*places, [&](const PlaceNote& place) { return place.service != service; });
        if (!places->empty() && std::ranges::count(*places, here_.table_id, &PlaceNote::table_id) == 0) {
            const PlaceNote& last = *std::ranges::max_element(*places, {}, &PlaceNote::time);
            return std::optional(Location{operation, service, last.table, last.table_id, false, remedy});
        }
    }
    identify::IdentifyRules rules = in_.rules;
    rules.stored_operation = name;
    if (guarded_) {
        const auto stored = stored_rule(*in_.first_table.admin, name, admin_deadline());
        if (!stored) return stored.error();
        if (*stored) {
            auto agreed = identify::rules_for_known_operation(rules, in_.settings.default_noise_chosen, **stored);
            if (agreed.digest != **stored)
                return std::optional(Location{operation, service, here_.table, here_.table_id, false, remedy});
            rules = std::move(agreed.rules);
        }
    }
    auto identifier = identify::Identifier::make(std::move(rules));
    if (!identifier) return std::move(identifier).error();
    names_.push_back(*std::move(identifier));
    return std::optional<Location>();
}

// ---- records that would be hidden

void EarlierRecords::add_other_places(std::vector<Location>& locations) const {
    const std::string& operation = in_.settings.operation;
    const bool named = !here_.service.empty();
    for (const PlaceNote& place : places_) {
        const bool same_program = place.served_by == here_.served_by;
        if (place.service == here_.service) {
            // `nebis copy` has written one of these notes from the other, and no instance has started since.
            if (known_ && known_->time == place.time && known_->table == place.table) continue;
            // Unnamed services may use the same operation name in different tables, and start in any order.
            if (named ? known_ && known_->time > place.time : known_ || !same_program) continue;
            locations.push_back({operation, place.service, place.table, place.table_id, false,
                                 named ? "go back to that table"
                                       : "go back to that table, or set `service` if this is another service"});
        } else if (!known_ && place.table_id == here_.table_id && same_program && (!named || place.service.empty()) &&
                   !followed(config::stored_name(operation, place.service))) {
            const std::string if_own = place.applications.empty() ? ""
                                                                  : ", if this is the application '" +
                                                                        place.applications.front().title() + "'";
            locations.push_back(
                {operation, place.service, here_.table, here_.table_id, false,
                 "set previous-service: " + (named ? std::string(config::unnamed_service) : place.service) + if_own});
        }
    }
}

/// No note describes the records of earlier releases, of another data source or under another prefix.
void EarlierRecords::add_unannounced_places(std::vector<Location>& locations) const {
    if (known_) return;
    const std::string& operation = in_.settings.operation;
    const config::Settings& global = context_.settings;
    locations.push_back(
        {operation, here_.service, here_.table, {}, true, "remove key-prefix, or set it to \"\" for the data source"});
    if (!here_.service.empty())
        locations.push_back(
            {operation, {}, here_.table, {}, true, "remove key-prefix, and set previous-service: unnamed"});
    for (const auto& [name, source] : global.data_sources)
        if (name != here_.table.data_source)
            locations.push_back(
                {operation, here_.service, {name, here_.table.table}, {}, false, "go back to that data source"});

    const auto announced = [&](const std::string& service) {
        return std::ranges::count(places_, service, &PlaceNote::service) > 0;
    };
    if (!here_.service.empty() && !announced({}) && !followed(operation))
        locations.push_back({operation, {}, here_.table, here_.table_id, false, "set previous-service: unnamed"});
    if (announced(here_.service)) return;
    for (const std::string& table : std::set{global.defaults.table, config::OperationSettings().table})
        if (table != here_.table.table)
            locations.push_back({operation,
                                 here_.service,
                                 {here_.table.data_source, table},
                                 {},
                                 false,
                                 "go back to that table, or set `service` if this is another service"});
}

Result<void> EarlierRecords::add_possible_moves(std::vector<Location>& locations) const {
    for (const std::string& operation : in_.arrival.maybe_moved_from) {
        const auto places = PlaceNote::read(notes_, operation);
        if (!places) return places.error();
        for (const std::string& service : std::set{here_.service, std::string()}) {
            const auto is_another_service = [&](const PlaceNote& place) {
                return place.service == service && place.table_id == here_.table_id &&
                       place.served_by != here_.served_by;
            };
            if (followed(config::stored_name(operation, service)) || std::ranges::any_of(*places, is_another_service))
                continue;
            locations.push_back({operation, service, here_.table, here_.table_id, false,
                                 "set previous-names: [" + operation + "] for this route" +
                                     (service == here_.service ? "" : ", and previous-service: unnamed")});
        }
    }
    return {};
}

void EarlierRecords::warn_of_other_services() {
    // Unlike an upstream, a program's name proves nothing, because one service may consist of several programs.
    if (known_ && here_.service.empty() && known_->served_by != here_.served_by &&
        (known_->applications.empty() || !here_.served_by.starts_with(upstream_prefix)))
        warnings_.push_back(
            "two services may share this operation, and would get each other's responses: it was last "
            "registered for " +
            known_->served_by + ", and now for " + here_.served_by +
            "; if these are different services, give each its own name with `service`");
    if (known_ || here_.service.empty()) return;
    for (const PlaceNote& place : places_)
        if (!place.service.empty() && place.table_id == here_.table_id && place.served_by == here_.served_by &&
            !followed(config::stored_name(in_.settings.operation, place.service)))
            return warnings_.push_back("the service '" + place.service +
                                       "' has this operation too; if you renamed it, set previous-service: " +
                                       place.service + ", or retries of its requests run again");
}

bool EarlierRecords::is_own_table(const Location& location) const {
    return location.table_id == here_.table_id && !location.unprefixed && location.table == here_.table;
}

Result<bool> EarlierRecords::has_live_records(const Location& location) const {
    const bool own_table = is_own_table(location);
    const auto admin = own_table ? in_.first_table.admin : backends_.inspect(location.table, location.unprefixed);
    // A table that an instance has announced and that the configuration no longer reaches may have records.
    const bool announced = !own_table && !location.table_id.empty();
    if (!admin || !admin->supported()) return announced;
    const std::string name = config::stored_name(location.operation, location.service);
    // Listing may read a whole table, so first ask whether the operation has ever been registered there.
    const Deadline deadline = own_table ? admin_deadline() : std::chrono::steady_clock::now() + probe_time;
    const auto rule = stored_rule(*admin, name, deadline);
    // A user who may not read an unannounced place cannot have written records there either.
    const auto means_no_records = [&](const Error& error) {
        return is_missing_table(error) || (!own_table && !announced && is_denied(error));
    };
    if (!rule && !announced && !means_no_records(rule.error())) {
        const auto verified = admin->store().verify(deadline);  // it tells a missing file from an unreadable one
        if (verified || !is_missing_table(verified.error())) return rule.error();
    }
    if (!rule || !*rule) return announced;
    if (!own_table) {
        const auto id = stored_table_id(*admin, location.table.table);
        if (announced && (!id || *id != location.table_id)) return true;
        if (id && *id == here_.table_id) return false;  // another name for the same table
    }
    auto live = can_answer(*admin, name);
    return !live && means_no_records(live.error()) ? Result<bool>(false) : live;
}

Result<void> EarlierRecords::refuse_unless_accepted(const Location& location) {
    const config::OperationSettings& settings = in_.settings;
    // The digest leaves out what differs between the operations that one edit affects, so that one acceptance is
    // enough.
    std::string framed;
    for (const std::string& part :
         {location.operation == settings.operation ? std::string() : location.operation, location.service,
          location.table.data_source, location.table.table, std::string(location.unprefixed ? "unprefixed" : ""),
          here_.service, here_.table.data_source, here_.table.table})
        base::append_framed(framed, part);
    const HidingChange change{base::to_hex(base::sha256(framed)),
                              "the records of '" + config::stored_name(location.operation, location.service) + "' in " +
                                  location.table.data_source + "/" + location.table.table +
                                  (location.unprefixed ? " without a key prefix" : "") + " no longer answer"};
    return require_acceptance(notes_, has_notes_, settings, change, location.remedy);
}

/// `atomic` and `hooked` take an unfinished record for a rollback, which is wrong for one that `execute` has left.
Result<void> EarlierRecords::check_mode() {
    const config::OperationSettings& settings = in_.settings;
    if (settings.mode != Mode::atomic && settings.mode != Mode::hooked) return {};
    const std::string name = config::stored_name(settings);
    const auto text = notes_.text(operation_topic, name);
    if (!text) return check_unreadable_notes(text.error());
    const auto earlier = OperationNote::read({{}, name, *text}).info;
    if (earlier.mode != "execute" || earlier.on_unknown == "retry") return {};
    Result<bool> held = false;
    for (const Shard& table : in_.tables)
        if (held && !*held) held = has_unknown_outcome(*table.admin, name);
    if (!held) return held.error();
    if (!*held) return {};
    const HidingChange change{
        base::to_hex(base::sha256("mode of " + name)),
        "the unknown outcomes that '" + name + "' has left in mode `execute` count as rolled back"};
    return require_acceptance(notes_, has_notes_, settings, change,
                              "settle them first with `nebis records settle`, or set `mode: execute`");
}

}  // namespace nebis::runtime
