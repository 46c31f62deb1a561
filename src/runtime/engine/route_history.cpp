// SPDX-License-Identifier: Apache-2.0
// Remembers a gateway's routes in the store, and works out from which operations an edit has moved requests.
#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "nebis/detail/routing.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/engine/earlier_records.hpp"
#include "runtime/reporting/json_fields.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::string_view routes_topic = "routes";
constexpr std::chrono::milliseconds routes_retention = std::chrono::days(730);
constexpr std::size_t max_installations = 32;

struct DatedMove {
    std::string from, to;
    StoreMillis since = 0;
};

/// One version of a service's routes.
struct RoutesNote {
    static RoutesNote read(const Note& note) {
        const auto json = note_json::parse(note.text);
        RoutesNote read{note_json::text(json, "routes"), static_cast<StoreMillis>(note_json::count(json, "time")),
                        note_json::texts(json, "installations")};
        for (const auto& move : note_json::items(json, "moves"))
            read.moves.push_back({note_json::text(move, "from"), note_json::text(move, "to"),
                                  static_cast<StoreMillis>(note_json::count(move, "since"))});
        return read;
    }

    Note write(const std::string& service) const {
        base::JsonObject json;
        json.text("routes", routes)
            .number("time", time)
            .array("installations", installations, base::json_string)
            .array("moves", moves, [](const DatedMove& move) {
                return base::JsonObject().text("from", move.from).text("to", move.to).number("since", move.since).str();
            });
        return {std::string(routes_topic), service + "|" + base::to_hex(base::sha256(routes)), json.str(),
                routes_retention.count()};
    }

    void add(DatedMove move) {
        if (move.from == move.to) return;
        const auto known = std::ranges::find_if(
            moves, [&](const DatedMove& one) { return one.from == move.from && one.to == move.to; });
        if (known == moves.end())
            moves.push_back(std::move(move));
        else
            known->since = std::max(known->since, move.since);
    }

    std::string routes;
    StoreMillis time = 0;  ///< of the last start or reload with these routes
    std::vector<std::string> installations = {};
    std::vector<DatedMove> moves = {};  ///< those whose records are still looked up
};

class RouteHistory {
public:
    RouteHistory(const NoteStore& notes, std::string service, const detail::Routing& routing,
                 const Result<std::vector<Note>>& found)
        : notes_(notes), service_(std::move(service)), routing_(routing), current_{routing.routes} {
        stored_ = found.has_value();
        for (const Note& note : found ? *found : std::vector<Note>()) versions_.push_back(RoutesNote::read(note));
        std::ranges::sort(versions_, std::greater(), &RoutesNote::time);
        const auto same = std::ranges::find(versions_, routing_.routes, &RoutesNote::routes);
        if (same != versions_.end()) current_ = *same;
        // Later than every other version, whatever the clocks of other machines say.
        current_.time = std::max(wall_clock(), versions_.empty() ? 0 : versions_.front().time + 1);

        if (const auto earlier = own_earlier_version())
            add_moves(*earlier);
        else if (same == versions_.end())
            possible_ = routing_.moves_since(versions_.empty() ? routing_.default_routes : versions_.front().routes);
    }

    Arrival arrival(const std::string& operation) const {
        Arrival arrival;
        if (const auto found = routing_.served_by.find(operation); found != routing_.served_by.end())
            arrival.served_by = found->second;
        for (const DatedMove& move : current_.moves)
            if (move.to == operation) arrival.moved_from.push_back({move.from, move.since});
        for (const detail::RouteMove& move : possible_)
            if (move.to == operation && operation != routing_.fallback) arrival.maybe_moved_from.push_back(move.from);
        return arrival;
    }

    /// The operations that have lost requests to no other operation.
    const std::vector<std::string>& unprotected() const noexcept { return unprotected_; }

    Result<void> save(const OperationRegistry::States& states) {
        if (!stored_) return {};
        current_.moves.clear();
        for (const auto& state : states)
            for (const Arrival::Source& source : state->arrival.moved_from)
                current_.add({source.operation, *state->name, source.since});
        std::erase(current_.installations, routing_.installation);
        current_.installations.insert(current_.installations.begin(), routing_.installation);
        current_.installations.resize(std::min(current_.installations.size(), max_installations));
        return notes_.put({current_.write(service_)});
    }

private:
    /// The routes that this service had last. Unnamed services share their notes, so these must have been used here.
    std::optional<RoutesNote> own_earlier_version() const {
        const bool reload = !routing_.replaced_routes.empty();
        const auto found = std::ranges::find_if(versions_, [&](const RoutesNote& version) {
            if (reload) return version.routes == routing_.replaced_routes;
            return !service_.empty() || std::ranges::count(version.installations, routing_.installation) > 0;
        });
        if (found != versions_.end()) return *found;
        return reload ? std::optional(RoutesNote{routing_.replaced_routes}) : std::nullopt;
    }

    void add_moves(const RoutesNote& earlier) {
        if (earlier.routes == current_.routes) return;
        for (const DatedMove& move : earlier.moves) current_.add(move);
        for (const detail::RouteMove& move : routing_.moves_since(earlier.routes)) {
            if (move.to.empty()) {
                unprotected_.push_back(move.from);
                continue;
            }
            current_.add({move.from, move.to, current_.time});
            for (const DatedMove& before : earlier.moves)
                if (before.to == move.from) current_.add({before.from, move.to, before.since});
        }
    }

    const NoteStore& notes_;
    const std::string service_;
    const detail::Routing& routing_;
    bool stored_ = false;               ///< the store can keep notes
    std::vector<RoutesNote> versions_;  ///< the newest first
    RoutesNote current_;
    std::vector<detail::RouteMove> possible_;
    std::vector<std::string> unprotected_;
};

void set_route_warnings(OperationState& operation, const nebis::detail::Routing& routing) {
    const auto found = routing.warnings.find(*operation.name);
    const std::lock_guard lock(operation.route_warnings_mutex);
    operation.route_warnings = found == routing.warnings.end() ? std::vector<std::string>() : found->second;
    operation.note_is_outdated = true;
}

}  // namespace
}  // namespace nebis::runtime

nebis::Result<std::vector<nebis::Operation>> nebis::detail::reload_routes(const Engine& engine,
                                                                          const Configuration& configuration,
                                                                          std::span<const Policy> policies,
                                                                          const Routing& routing) {
    runtime::Core& core = *engine.core();
    if (core.inherited()) return base::forked_error();
    telemetry::Log& log = *core.context()->telemetry->log;
    const config::OperationSettings& general = configuration.settings().defaults;
    const bool reload = !routing.replaced_routes.empty();
    // A reload does not wait for the store, because the old configuration keeps running.
    const Deadline deadline = reload ? Deadline() : runtime::start_deadline(*core.context());
    const auto notes = runtime::retry_at_startup(log, general.data_source, deadline, [&] {
        return core.notes().starting_with(runtime::routes_topic, general.service + "|", 1'000);
    });
    if (!notes && core.context()->settings.key_rule_guard && !policies.empty() &&
        (routing.routes != routing.replaced_routes || runtime::is_outage(notes.error())))
        if (auto checked = runtime::check_unreadable_notes(notes.error()); !checked) return std::move(checked).error();

    runtime::RouteHistory history(core.notes(), general.service, routing, notes);
    std::vector<runtime::Arrival> arrivals;
    for (const Policy& policy : policies) arrivals.push_back(history.arrival(policy.operation));
    auto states = core.registry().replace(configuration.settings(), policies, arrivals, reload);
    if (!states) return std::move(states).error();
    for (const auto& state : *states) runtime::set_route_warnings(*state, routing);

    for (const std::string& operation : history.unprotected())
        log.write({.level = telemetry::Level::warn,
                   .message = "some requests of this route are no longer protected, so their retries run again",
                   .operation = operation,
                   .hint = "if that is not intended, add a route for them, such as one with paths: [/**]"});
    if (const auto saved = history.save(*states); !saved)
        log.write({.level = telemetry::Level::warn,
                   .message = "the routes could not be stored, so a later edit may hide records",
                   .detail = saved.error().text()});
    return std::vector<Operation>(states->begin(), states->end());
}

nebis::Result<std::vector<nebis::Operation>> nebis::detail::keep_routes(const Engine& engine,
                                                                        const Configuration& configuration,
                                                                        std::span<const Policy> policies,
                                                                        const Routing& routing) {
    const Error changed(ErrorKind::unavailable, "a changed route must be checked against the store");
    if (routing.routes != routing.replaced_routes) return changed;
    std::vector<Operation> operations;
    for (const Policy& policy : policies) {
        auto state = engine.core()->registry().find_unchanged(configuration.settings(), policy);
        if (!state) return changed;
        operations.emplace_back(std::move(state));
    }
    for (const Operation& operation : operations) runtime::set_route_warnings(*operation.state(), routing);
    return operations;
}
