// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_checks.hpp"
#include "nebis/drogon.hpp"
#include "nebis/drogon_controller.hpp"
#include "nebis/drogon_orm.hpp"

#include <drogon/plugins/Plugin.h>

/// Include this in one source file, and list `nebis::drogon::Plugin` under `plugins` in Drogon's configuration.
/// Link `Nebis::starter` and `Nebis::http`.
namespace nebis::drogon {

/// Opens the engine after Drogon has forked, and drains it before Drogon quits. See docs/cpp/servers.md.
///
/// Its `config` takes `file` (default "nebis.yaml"), `db_client` (default "default") and `is_fast` (default false). The
/// last two name the client of the methods that take a transaction. For another client, or for a function, use
/// `protect` below.
///
/// It normalizes integers and the spelling of the path, so "/Pay/007" is a retry of "/pay/7". A key rule that cannot
/// work for its route, or a database client that is missing or uses SQLite, stops the start with an error.
///
/// On SIGTERM or SIGINT, new protected requests get 503, and the running ones have `limits.drain-timeout-millis` to
/// end. The signal then goes to your handler or Drogon's. If Drogon's main loop stays blocked for that time again, and
/// at least ten seconds, the process exits with status 1.
class Plugin final : public ::drogon::Plugin<Plugin> {
public:
    /// `caller(request)` returns the authenticated user's name or number, or an `http::Principal`. It runs after the
    /// filters, and must not block. Call this before `app().run()`.
    /// With sessions, return `request->session()->getOptional<int>("user")`. Without a user, a client that gets its
    /// session cookie between two tries counts as another sender.
    template <class Caller>
    static void identify_callers(Caller caller) {
        set_caller = detail::caller_setter(std::move(caller));
    }
    /// Call this before `app().run()`.
    static void set_options(OpenOptions options) { open_options = std::move(options); }

    /// Available from the constructors of self-registering controllers until the shutdown.
    const Engine& engine() const { return engine_.value(); }

    void initAndStart(const Json::Value& config) override try {
        check(config);
        check_client(config);
        const Engine& opened =
            engine_.emplace(Engine::open(config.get("file", "nebis.yaml").asString(), open_options).value());
        for (detail::PluginRoute& route : detail::plugin_routes()) open_route(route, config);
        detail::drain_on_signals(opened);
        // The constructors of controllers come first, because they may register steps and functions.
        ::drogon::app().registerBeginningAdvice([this] { check_sections(); });
    } catch (const std::exception& failure) {
        detail::refuse_start(failure.what());
    }

    /// After a direct `app().quit()`, the clients are gone. The running requests can still record their results.
    void shutdown() override {
        detail::closed = true;
        if (!detail::stopping) drain(engine());
    }

private:
    static void check(const Json::Value& config) {
        for (const std::string& name : config.getMemberNames()) {
            const bool is_text = name == "file" || name == "db_client";
            if (is_text ? !config[name].isString() : name != "is_fast" || !config[name].isBool())
                throw std::invalid_argument(
                    "`" + name +
                    "` in the config of nebis::drogon::Plugin is unknown or has the wrong type; it takes the strings "
                    "`file` and `db_client`, and the boolean `is_fast`");
        }
    }

    static bool needs_client(const detail::PluginRoute& route) { return route.kind.uses_orm && !route.runner; }

    static void check_client(const Json::Value& config) {
        if (std::ranges::none_of(detail::plugin_routes(), needs_client)) return;
        const std::string name = config.get("db_client", "default").asString();
        const bool is_fast = config.get("is_fast", false).asBool();
        const auto client = is_fast ? nullptr : ::drogon::app().getDbClient(name);
        if (is_fast ? !detail::has_fast_client(name) : !client)
            throw std::invalid_argument("Drogon has no " + std::string(is_fast ? "fast" : "ordinary") +
                                        " database client '" + name +
                                        "'; set `db_client` or `is_fast` in the config of nebis::drogon::Plugin");
        if (client && client->type() != detail::orm::ClientType::Sqlite3 && detail::has_only_one_connection(*client))
            detail::warn("the database client '" + name +
                         "' seems to have one connection. A handler with a transaction would wait for itself if it "
                         "also used app().getDbClient(); raise `number_of_connections`, and set `timeout`");
    }

    void check_sections() const {
        std::vector<const http::Route*> routes;
        routes.reserve(endpoints_.size());
        for (const auto& endpoint : endpoints_) routes.push_back(&endpoint->route());
        detail::report(http::check_sections(engine(), routes));
    }

    static std::shared_ptr<TransactionRunner> runner_for(const Json::Value& config) {
        const std::string name = config.get("db_client", "default").asString();
        if (config.get("is_fast", false).asBool())
            return detail::orm_runner([name] { return ::drogon::app().getFastDbClient(name); });
        return detail::orm_runner([name] { return ::drogon::app().getDbClient(name); });
    }

    void open_route(detail::PluginRoute& route, const Json::Value& config) {
        const Policy policy = route.policy();
        if (needs_client(route)) route.runner = runner_for(config);
        detail::Endpoint::Options options{.kind = route.kind,
                                          .runner = std::move(route.runner),
                                          .runner_blocks = route.runner_blocks,
                                          .set_caller = set_caller,
                                          .uses_canonical_path = true};
        endpoints_.push_back(std::make_shared<detail::Endpoint>(engine(), policy, std::move(options)));
        detail::report(http::check_key(endpoints_.back()->route(), detail::shape_of(route)));
        route.serve = [weak = std::weak_ptr(endpoints_.back())](std::shared_ptr<detail::BoundCall> call,
                                                                Callback send) {
            if (const auto endpoint = weak.lock()) endpoint->serve(std::move(call), std::move(send));
        };
    }

    static inline detail::SetCaller set_caller;
    static inline OpenOptions open_options;
    std::optional<Engine> engine_;
    std::vector<std::shared_ptr<detail::Endpoint>> endpoints_;
};

namespace detail {

/// Drogon registers a class only if the program uses its name.
inline const std::string& plugin_name = Plugin::classTypeName();

template <bool MayEndLater, class Fn>
auto protect_with_plugin(const Policy& policy, Fn handler) {
    const Endpoint::Options options = options_for<MayEndLater>(handler);
    PluginRoute route{[policy] { return policy; }, options.kind, options.runner, options.runner_blocks};
    return bind_to(add_route(std::move(route)), std::move(handler), typename ShapeOf<Fn>::Parameters());
}

}  // namespace detail

/// `protect` with the plug-in's engine and callers, for `app().registerHandler`. Call it before `app().run()`.
template <class Fn>
auto protect(const Policy& policy, Fn handler) {
    return detail::protect_with_plugin<false>(policy, std::move(handler));
}
template <class Fn>
auto protect(const Policy& policy, Later<Fn> handler) {
    return detail::protect_with_plugin<true>(policy, std::move(handler.function));
}

}  // namespace nebis::drogon
