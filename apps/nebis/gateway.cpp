// SPDX-License-Identifier: Apache-2.0
#include "nebis/gateway.hpp"

#include "common_flags.hpp"
#include "demo/shop.hpp"
#include "drivers.hpp"
#include "nebis/connections.hpp"
#include "nebis/gateway_routes.hpp"
#include "net/signals.hpp"
#include "process/exit_timer.hpp"
#include "process/file_watch.hpp"
#include "process/notice.hpp"
#include "process/standby.hpp"
#include "subcommands.hpp"

#include <sys/resource.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <future>
#include <memory>
#include <semaphore>

namespace nebis::app {
namespace {

struct GatewayFlags : ConfigFlags {
    std::string listen, admin;
    std::vector<std::string> upstreams;
    bool demo = false, test = false;

    Result<Configuration> load(const Drivers& drivers) const {
        OpenOptions options;
        const auto set = [&](const std::string& key, const std::string& value) {
            if (!value.empty()) options.sets.push_back(key + "=" + value);
        };
        set("gateway.listen", listen);
        set("gateway.admin", admin);
        set("gateway.upstream", upstreams.empty() ? "" : "[" + CLI::detail::join(upstreams, ",") + "]");
        if (!data.empty()) {
            set("datasources.primary.driver", "sqlite");
            set("datasources.primary.path", data);
            set("datasources.primary.create-schema", "true");
        }
        options.sets.insert(options.sets.end(), sets.begin(), sets.end());
        return Configuration::load(config, drivers, options);
    }
};

/// Each request needs two descriptors, and the usual soft limit is 1024.
void raise_descriptor_limit() {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

bool is_outage(const Error& error) {
    return (error.kind() == ErrorKind::unavailable || error.kind() == ErrorKind::overloaded) &&
           error.code() != gateway::cannot_listen;
}

/// Reloads a running gateway, and opens its store if that was down at the start.
class GatewaySupervisor {
public:
    GatewaySupervisor(const GatewayFlags& flags, const Drivers& drivers) : flags_(flags), drivers_(drivers) {
        files_.watch({flags.config});
    }

    Result<Configuration> load() {
        files_.accept();
        auto configuration = flags_.load(drivers_);
        if (!configuration) return configuration;
        auto files = configuration->adapter_files();
        files.push_back(flags_.config);
        files_.watch(files);
        if (!standby_) return configuration;
        if (gateway::check(*configuration, drivers_)) to_open_ = *configuration;
        GatewayFlags standby_flags = flags_;
        for (std::string& set : gateway::standby_settings(*configuration, default_source_is_down_))
            standby_flags.sets.push_back(std::move(set));
        return standby_flags.load(drivers_);
    }

    /// If it returns a standby engine, it replaces `configuration` by the one for that engine.
    Result<Engine> open_engine(Configuration& configuration) {
        auto engine = Engine::open(configuration, drivers_);
        default_source_is_down_ = !engine;
        return engine ? engine : enter_standby(engine.error(), configuration);
    }

    /// The routes' other data sources are opened here.
    Result<std::unique_ptr<gateway::Gateway>> start(Configuration configuration, Engine engine) {
        auto proxy = gateway::Gateway::start(configuration, engine, flags_.demo);
        if (proxy || standby_) return proxy;
        const auto standby = enter_standby(proxy.error(), configuration);
        if (!standby) return standby.error();
        engine = *standby;
        return gateway::Gateway::start(configuration, engine, flags_.demo);
    }

    /// Returns at a stop signal, or with an error that would have refused the start if the store had been up. A reload
    /// may wait for the store, so it runs on another thread, which uses `proxy` until `join` returns.
    Result<void> run(gateway::Gateway& proxy, const std::string& url, const gateway::Signals& signals) {
        reloader_ = std::async(std::launch::async, [this, &proxy] { return keep_reloading(proxy); });
        gateway::print_notice("listening on ", url);  // the start needs no further thread
        while (reloader_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
            const int number = signals.wait(std::chrono::seconds(1));
            if (number != SIGHUP && number != SIGINT && number != SIGTERM) continue;
            stopping_ = number != SIGHUP;
            signalled_.release();
            if (stopping_) return {};
        }
        return reloader_.get();
    }

    void join() const {
        if (reloader_.valid()) reloader_.wait();
    }

private:
    Result<void> keep_reloading(gateway::Gateway& proxy) {
        for (bool must_reload = false;;) {
            if (signalled_.try_acquire_for(std::chrono::seconds(1))) must_reload = true;
            if (stopping_) return {};
            try {
                must_reload = must_reload || (proxy.watches_files() && files_.has_settled_change());
                if (must_reload)
                    proxy.reload(load());
                else
                    proxy.retry_reload();
                must_reload = false;
                if (auto tried = try_store(proxy); !tried && !is_outage(tried.error())) return tried;
            } catch (const std::exception& failure) {  // no memory or no thread is left
                gateway::print_notice("cannot reload yet: ", failure.what());
            }
        }
    }

    /// Returns `cause` if it must end the start.
    Result<Engine> enter_standby(const Error& cause, Configuration& configuration) {
        standby_ = is_outage(cause) && gateway::may_start_without_store(configuration);
        if (!standby_) return cause;
        gateway::print_notice("starting without the store: ", cause.text());
        to_open_ = configuration;
        auto loaded = load();
        if (!loaded) return std::move(loaded).error();
        configuration = *std::move(loaded);
        return gateway::open_standby_engine(configuration, drivers_);
    }

    Result<void> try_store(gateway::Gateway& proxy) {
        if (!standby_) return {};
        if (!opening_.valid()) {
            being_opened_ = to_open_;
            opening_ = std::async(std::launch::async, [this] { return Engine::open(*being_opened_, drivers_); });
        }
        if (opening_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
        const auto engine = opening_.get();
        if (!to_open_->needs_restart(*being_opened_).empty()) return {};  // a reload has changed the store
        if (!engine) return engine.error();
        auto replaced = proxy.replace_engine(*to_open_, *engine);
        standby_ = !replaced;
        if (standby_ && std::exchange(default_source_is_down_, false)) proxy.reload(load());
        return replaced;
    }

    const GatewayFlags& flags_;
    const Drivers& drivers_;
    gateway::FileWatch files_;
    bool standby_ = false, default_source_is_down_ = false;
    std::optional<Configuration> to_open_, being_opened_;
    std::future<Result<Engine>> opening_;
    std::counting_semaphore<> signalled_{0};
    std::atomic<bool> stopping_{false};
    std::future<Result<void>> reloader_;
};

/// Returns the number of records that are left unfinished. Whatever blocks afterwards, such as a dead store or a log
/// that nobody reads, the process ends `closing_time` after the drain's deadline.
std::size_t stop_gateway(gateway::Gateway& proxy, const gateway::Signals& signals) {
    using Clock = std::chrono::steady_clock;
    constexpr std::chrono::seconds closing_time{5};
    Clock::duration unused{};
    if (signals.wait_for(proxy.announce_stop(), [] { return false; })) {
        const auto timeout = proxy.stop_accepting();
        const auto deadline = Clock::now() + timeout;
        if (signals.wait_for(timeout, [&] { return proxy.drained(); }))
            unused = std::max(unused, deadline - Clock::now());
    }
    gateway::exit_after(std::chrono::ceil<std::chrono::seconds>(unused + closing_time));
    return proxy.stop();
}

ExitCode test_gateway(const Configuration& configuration, const Drivers& drivers) {
    const auto warn = [](const std::string& text) { std::fprintf(stderr, "nebis: warning: %s\n", text.c_str()); };
    const auto routes = gateway::Routes::load(configuration);
    if (!routes) return report(routes.error());
    for (const std::string& warning : configuration.warnings()) warn(warning);
    for (const std::string& warning : routes->warnings()) warn(warning);
    ExitCode code = ExitCode::done;
    for (const ConnectionProblem& problem : check_connections(configuration, drivers, routes->policies())) {
        if (problem.fatal)
            code = report(problem.error);
        else
            warn(problem.error.text());
    }
    if (code == ExitCode::done) std::puts("configuration ok");
    return code;
}

ExitCode run_gateway(GatewayFlags flags) {
    const Drivers drivers = program_drivers();
    if (flags.demo) flags.upstreams = {"http://127.0.0.1:1"};  // a placeholder until the demo shop has a port
    GatewaySupervisor supervisor(flags, drivers);
    auto configuration = supervisor.load();
    if (!configuration) return report(configuration.error());
    if (const auto checked = gateway::check(*configuration, drivers); !checked) return report(checked.error());
    if (flags.test) return test_gateway(*configuration, drivers);

    raise_descriptor_limit();
    const gateway::Signals signals;
    signals.block();
    auto engine = supervisor.open_engine(*configuration);
    if (!engine) return report(engine.error());
    std::unique_ptr<http::Server> shop;
    if (flags.demo) {
        auto started = gateway::start_demo_shop(*engine);
        if (!started) return report(started.error());
        shop = *std::move(started);
        flags.upstreams = {"http://127.0.0.1:" + std::to_string(shop->port())};
        configuration = supervisor.load();
        if (!configuration) return report(configuration.error());
    }
    const auto proxy = supervisor.start(*configuration, *std::move(engine));
    if (!proxy) return report(proxy.error());
    const std::string url = (*proxy)->url(), admin_url = (*proxy)->admin_url();
    if (flags.demo)
        gateway::print_notice("send this twice, and the shop places one order:\n  curl -i ",
                              url + "/orders -H 'Idempotency-Key: order-1' -d item=tea");
    if (!admin_url.empty()) gateway::print_notice("admin on ", admin_url);
    if (const std::string page = (*proxy)->dashboard_url(); !page.empty()) gateway::print_notice("dashboard on ", page);
    const auto served = supervisor.run(**proxy, url, signals);
    ExitCode code = stop_gateway(**proxy, signals) > 0 ? ExitCode::unreachable : ExitCode::done;
    gateway::set_exit_code(static_cast<int>(served ? code : ExitCode::failed));
    if (!served) {
        code = report(served.error());
        gateway::set_exit_code(static_cast<int>(code));
    }
    supervisor.join();
    return code;
}

}  // namespace

void add_gateway(CLI::App& app, ExitCode& code) {
    auto flags = std::make_shared<GatewayFlags>();
    auto* command = app.add_subcommand("gateway", "Protect an HTTP service in any language");
    command->add_option("--listen", flags->listen, "The address for clients (default: 127.0.0.1:8080)");
    auto* upstream = command->add_option("--upstream", flags->upstreams, "The service's URL; repeat it for several");
    command->add_option("--data", flags->data, "The SQLite file, created if missing (default: nebis.db)");
    command->add_option("--admin", flags->admin, "The address of the dashboard, /healthz, /livez and /metrics");
    command->add_option("--config", flags->config, "A configuration file, for routes, callers and other stores");
    add_set_flag(*command, *flags);
    command->add_flag("--demo", flags->demo, "Use a built-in toy shop as the service")->excludes(upstream);
    command->add_flag("-t,--test", flags->test, "Check the configuration and its files, then exit");
    command->footer(
        "A reverse proxy. It protects POST, PATCH, PUT and DELETE requests that have\n"
        "an Idempotency-Key header, and replays a response only to the same credential.\n"
        "SIGHUP reloads the configuration. SIGTERM stops after the running requests.\n\n"
        "Examples:\n"
        "  nebis gateway --upstream http://127.0.0.1:3000 --data nebis.db\n"
        "  nebis gateway --config nebis.yaml --admin 127.0.0.1:9090\n"
        "  nebis gateway --demo\n\n"
        "Exit codes: 0 stopped, 2 usage, 5 invalid configuration, 6 store or port unavailable,\n"
        "also if the stop had to leave records unfinished.");
    command->callback([flags, &code] { code = run_gateway(*flags); });
}

}  // namespace nebis::app
