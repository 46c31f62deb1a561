// SPDX-License-Identifier: Apache-2.0
#include "nebis/gateway.hpp"

#include "admin/server.hpp"
#include "base/fork.hpp"
#include "base/platform/memory.hpp"
#include "capacity/body_budget.hpp"
#include "nebis/detail/give_up.hpp"
#include "proxy/acceptor.hpp"
#include "telemetry/telemetry.hpp"
#include "upstream/health_check.hpp"

#include <future>
#include <thread>

namespace nebis::gateway {
namespace {

/// A request that is cut off at the stop's deadline needs one more write, which makes its record UNKNOWN.
constexpr std::chrono::seconds max_cut_off_time{3};
constexpr std::string_view reload_failed = "reload failed; keeping the old configuration";

/// True if the same configuration may be accepted later. A server is read-only during a failover.
bool is_temporary(const Error& error) {
    return error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::overloaded ||
           error.kind() == ErrorKind::maybe_applied || error.code().ends_with("-readonly");
}

/// One upstream that works is enough, because the requests for it can be served.
Health readiness_of(const Setup& setup) {
    Health health = health_of(*setup.engine);
    if (!setup.requires_store) health.ready = true;
    if (!setup.requires_upstream) return health;
    bool any_reachable = false;
    for (const auto& upstream : setup.upstreams) {
        if (is_reachable(*upstream))
            any_reachable = true;
        else
            health.away.push_back("upstream " + upstream->name);
    }
    health.ready = health.ready && any_reachable;
    return health;
}

std::string instance_table(const Setup& setup) {
    std::string text;
    for (const auto& upstream : setup.upstreams)
        for (const Balancer::Status& one : upstream->balancer->status())
            text += upstream->name + " " + one.name + " " + std::string(one.state) + " " +
                    std::to_string(one.requests) + "\n";
    return text;
}

}  // namespace

struct Gateway::State {
    State(const Configuration& configuration, const Engine& engine) : shared(engine), started_with(configuration) {}

    ~State() { stop(); }

    std::size_t stop() {
        const bool cuts_off = shared.connections > 0;
        std::size_t cut_off = 0;
        {
            const std::lock_guard lock(workers_mutex);
            if (threads.empty()) {
                acceptor.reset();
                return 0;
            }
            on_worker(*workers[0], [this] { acceptor.reset(); });
            for (std::size_t i = 0; i < threads.size(); ++i)
                workers[i]->loop.inbox()->post([&worker = *workers[i]] { worker.stop(); });
            threads.clear();
            for (const auto& worker : workers)
                for (const auto& [route, ids] : worker->cut_off) cut_off += ids.size();
            workers.clear();
        }
        using namespace std::chrono_literals;
        const auto deadline = std::chrono::steady_clock::now() + (cuts_off ? max_cut_off_time : 0s);
        const Engine engine = *current_setup()->engine;
        while (!(shared.hashing->idle_within(0ms) && engine.drain(0ms)) && std::chrono::steady_clock::now() < deadline)
            std::this_thread::sleep_for(10ms);
        if (!engine.drain(0ms)) base::never_destroy(shared.blocking);  // a call that remains may use the pool
        return cut_off + detail::give_up(engine);
    }

    /// Returns when `task` has run on that worker's thread.
    static void on_worker(Worker& worker, const std::function<void()>& task) {
        const auto done = std::make_shared<std::promise<void>>();
        const auto finished = done->get_future();
        worker.loop.inbox()->post([&task, done] {
            task();
            done->set_value();
        });
        finished.wait();
    }

    /// `replaced` is the setup whose routes `engine` has, if any.
    Result<void> apply(const Configuration& configuration, const Engine& engine, const Setup* replaced,
                       bool without_store = false) {
        auto next = load_setup(configuration);
        if (!next) return std::move(next).error();
        (*next)->demo = demo;
        auto log = AccessLog::open((*next)->access_log);
        if (!log) return std::move(log).error();
        // The engine may call a resolver as soon as its route is registered.
        for (const auto& upstream : (*next)->upstreams) upstream->balancer = balancer_named(upstream->name);
        if (auto registered = register_routes(**next, replaced, configuration, engine, without_store); !registered)
            return registered;
        shared.access_log.use(*std::move(log));
        health_checks.clear();
        for (const auto& upstream : (*next)->upstreams) {
            upstream->balancer->configure(*upstream);
            if (!upstream->health_path.empty()) health_checks.push_back(start_health_checks(upstream, engine));
        }
        {
            const std::lock_guard lock(setup_mutex);
            setup = *std::move(next);
        }
        if (setup->admin) dashboard = setup->dashboard;
        if (admin && setup->admin) admin->reload(setup->dashboard);
        const std::lock_guard lock(workers_mutex);
        if (!workers.empty()) apply_memory_limit(shared, *setup);
        for (const auto& worker : workers) on_worker(*worker, [&] { worker->setup = setup; });
        return {};
    }

    std::shared_ptr<Balancer> balancer_named(const std::string& name) const {
        if (setup)
            for (const auto& upstream : setup->upstreams)
                if (upstream->name == name) return upstream->balancer;
        return std::make_shared<Balancer>();
    }

    std::shared_ptr<const Setup> current_setup() const {
        const std::lock_guard lock(setup_mutex);
        return setup;
    }

    Result<void> start_admin(const SocketAddress& address) {
        const admin::AdminServer::Probes probes{
            [this] { return shared.stopping.load(); }, [this] { return shared.metrics(*current_setup()); },
            [this] { return readiness_of(*current_setup()); }, [this] { return instance_table(*current_setup()); }};
        auto started = admin::AdminServer::start(Admin(*setup->engine), address, dashboard, probes);
        if (!started && started.error().kind() == ErrorKind::unavailable)
            return std::move(started)
                .error()
                .with_hint("choose another address with --admin or gateway.admin")
                .with_code(cannot_listen);
        if (!started) return std::move(started).error();
        admin = *std::move(started);
        return {};
    }

    void log(telemetry::Level level, std::string_view message, std::string_view detail = {},
             std::string_view hint = {}) const {
        telemetry::log_of(shared.log_engine)
            .log.write({.level = level, .message = message, .detail = detail, .hint = hint});
    }

    void count_reload(bool applied) {
        ++(applied ? shared.reloads : shared.failed_reloads);
        shared.last_reload_succeeded = applied && !is_file_refused;
    }

    void log_reload(const Configuration& configuration) const {
        for (const std::string& warning : configuration.warnings())
            log(telemetry::Level::warn, "configuration", warning);
        log(telemetry::Level::info, "configuration reloaded");
    }

    void warn_of_restart(const Configuration& configuration) const {
        auto keys = configuration.needs_restart(started_with);
        // The engine keeps these, but the routes read them again.
        for (const char* key : {"http.unbound-names", "http.documentation-url", "http.replayed-header",
                                "http.replay-headers", "http.in-progress-status", "http.mismatch-status"})
            std::erase(keys, key);
        for (const char* key :
             {"gateway.listen", "gateway.admin", "gateway.threads", "dashboard.base-path", "dashboard.token-file"})
            if (configuration.text(key) != started_with.text(key)) keys.emplace_back(key);
        std::string list;
        for (const std::string& key : keys) list += (list.empty() ? "" : ", ") + key;
        if (!list.empty())
            log(telemetry::Level::warn, "settings need a restart", list, "they keep their old values until then");
    }

    /// A reload that could not be checked against the store.
    struct Postponed {
        Configuration configuration;
        bool is_applied = false;  ///< it changes no route, so only the store's notes are out of date
    };

    Shared shared;
    Configuration started_with;
    std::optional<Postponed> postponed;
    bool is_file_refused = false;  ///< the latest file was, whatever becomes of `postponed`
    bool demo = false;
    dashboard::Settings dashboard;   ///< of the last setup that had an admin listener
    mutable std::mutex setup_mutex;  ///< held to replace `setup`, and to read it on other threads
    std::shared_ptr<const Setup> setup;
    SocketAddress bound;
    std::unique_ptr<admin::AdminServer> admin;
    std::mutex workers_mutex;  ///< held to stop the workers, and by a reload to reach them
    std::vector<std::unique_ptr<Worker>> workers;
    std::unique_ptr<Acceptor> acceptor;  ///< belongs to the first worker's thread
    std::vector<std::jthread> threads, health_checks;
};

Gateway::Gateway(std::unique_ptr<State> state) : state_(std::move(state)) {}
Gateway::~Gateway() = default;

Result<std::unique_ptr<Gateway>> Gateway::start(const Configuration& configuration, const Engine& engine, bool demo) {
    auto state = std::make_unique<State>(configuration, engine);
    state->demo = demo;
    if (auto applied = state->apply(configuration, engine, nullptr); !applied) return std::move(applied).error();
    const Setup& setup = *state->setup;
    state->bound = setup.listen;
    auto port = Acceptor::listen(state->bound);
    if (!port) return std::move(port).error().with_code(cannot_listen);
    if (setup.admin)
        if (auto started = state->start_admin(*setup.admin); !started) return std::move(started).error();
    for (std::size_t i = 0; i < setup.threads; ++i)
        state->workers.push_back(std::make_unique<Worker>(state->shared, state->setup));
    state->acceptor = std::make_unique<Acceptor>(*std::move(port), state->workers);
    for (const auto& worker : state->workers) state->threads.emplace_back([&loop = worker->loop] { loop.run(); });
    state->shared.spare_memory = platform::spare_memory();
    apply_memory_limit(state->shared, setup);
    return std::unique_ptr<Gateway>(new Gateway(std::move(state)));
}

std::string Gateway::url() const { return (state_->setup->tls ? "https://" : "http://") + state_->bound.text(); }
std::string Gateway::admin_url() const { return state_->admin ? state_->admin->url() : ""; }
std::string Gateway::dashboard_url() const { return state_->admin ? state_->admin->dashboard_url() : ""; }

void Gateway::reload(const Result<Configuration>& configuration) {
    using telemetry::Level;
    State& state = *state_;
    const Engine engine = *state.setup->engine;
    const Result<void> checked =
        configuration ? state.apply(*configuration, engine, state.setup.get()) : Result<void>(configuration.error());
    const bool lacks_store = configuration && !checked && is_temporary(checked.error());
    const bool applied = checked || (lacks_store && state.apply(*configuration, engine, state.setup.get(), true));
    // A bad file changes nothing, so a reload that waits for the store keeps waiting.
    if (checked) state.postponed.reset();
    if (lacks_store) state.postponed = {*configuration, applied};
    state.is_file_refused = !checked && !lacks_store;
    state.count_reload(applied);
    // This also explains a failure, such as that of a route with a plug-in that was not loaded at start-up.
    if (configuration) state.warn_of_restart(*configuration);
    if (applied) return state.log_reload(*configuration);
    state.log(Level::error, reload_failed, checked.error().text(),
              lacks_store ? "it is tried again until the store is back" : "");
}

void Gateway::retry_reload() {
    State& state = *state_;
    if (!state.postponed) return;
    const auto [configuration, was_applied] = *state.postponed;
    const Engine engine = *state.setup->engine;
    const Result<void> applied = state.apply(configuration, engine, state.setup.get());
    if (!applied && is_temporary(applied.error())) return;
    state.postponed.reset();
    if (applied && was_applied) return;
    state.count_reload(applied.has_value());
    if (applied) return state.log_reload(configuration);
    state.log(telemetry::Level::error, reload_failed, applied.error().text());
}

Result<void> Gateway::replace_engine(const Configuration& configuration, const Engine& engine) {
    State& state = *state_;
    if (auto applied = state.apply(configuration, engine, nullptr); !applied) return applied;
    state.started_with = configuration;
    state.postponed.reset();
    if (state.admin) {
        const SocketAddress address = state.admin->address();
        state.admin.reset();
        if (auto started = state.start_admin(address); !started) return started;
    }
    state.log(telemetry::Level::info, "the store is connected");
    return {};
}

bool Gateway::watches_files() const noexcept { return state_->setup->watches_files; }

std::chrono::milliseconds Gateway::announce_stop() {
    state_->shared.stopping = true;
    state_->log(telemetry::Level::info, "stopping", {}, "signal again to cut running requests off");
    return state_->current_setup()->drain_notice;
}

std::chrono::milliseconds Gateway::stop_accepting() {
    State& state = *state_;
    State::on_worker(*state.workers[0], [&] {
        if (state.acceptor) state.acceptor->accept_waiting();
        state.acceptor.reset();
    });
    for (const auto& worker : state.workers) State::on_worker(*worker, [&] { worker->drain(); });
    return state.current_setup()->drain_timeout;
}

// A drained engine refuses new calls, so it comes after the connections.
bool Gateway::drained() const {
    return state_->shared.connections == 0 && state_->current_setup()->engine->drain(std::chrono::milliseconds(0));
}

std::size_t Gateway::stop() { return state_->stop(); }

}  // namespace nebis::gateway
