// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_handler.hpp"
#include "nebis/policy.hpp"

#include <drogon/HttpController.h>

#include <cstdio>
#include <list>

/// Drogon's macros for a controller's method list, with the operation after the path: its name, or a `nebis::Policy`.
/// Put a policy with braces in parentheses. A method that takes a `Transaction` after its path parameters is `atomic`.
/// The program needs the plug-in of `nebis/drogon_plugin.hpp`.
#define NEBIS_ADD_METHOD_TO(method, path, operation, ...) \
    registerMethod(NEBIS_DETAIL_PROTECT(method, operation, path, false), path, {__VA_ARGS__}, false, #method)
#define NEBIS_METHOD_ADD(method, path, operation, ...) \
    registerMethod(NEBIS_DETAIL_PROTECT(method, operation, path, false), path, {__VA_ARGS__}, true, #method)
#define NEBIS_ADD_METHOD_VIA_REGEX(method, regex, operation, ...) \
    registerMethodViaRegex(NEBIS_DETAIL_PROTECT(method, operation, regex, true), regex, {__VA_ARGS__}, #method)

// A method list runs before `main`, when a global policy may not exist yet. So the plug-in reads it later.
// NOLINTBEGIN(bugprone-macro-parentheses): a pointer to a member allows none
#define NEBIS_DETAIL_PROTECT(method, operation, path, is_regex) \
    ::nebis::drogon::detail::protect_method(&method, [] { return ::nebis::Policy{operation}; }, {path, is_regex})
// NOLINTEND(bugprone-macro-parentheses)

namespace nebis::drogon::detail {

/// For an error at start-up. `exit` would destroy Drogon while its threads run.
[[noreturn]] inline void refuse_start(const std::string& why) {
    LOG_FATAL << "nebis: " << why;  // a daemon has no stderr
    (void)std::fprintf(stderr, "nebis: %s\n", why.c_str());
    std::_Exit(EXIT_FAILURE);
}

struct Pattern {
    std::string text;  ///< empty if it is not known
    bool is_regex = false;
};

/// A route that is declared before the engine exists.
struct PluginRoute {
    std::function<Policy()> policy;
    HandlerKind kind;
    std::shared_ptr<TransactionRunner> runner = {};  ///< null with `uses_orm`: that of the plug-in's client
    bool runner_blocks = false;
    Pattern pattern = {};
    std::size_t parameters = 0;                                            ///< of the handler
    std::function<void(std::shared_ptr<BoundCall>, Callback)> serve = {};  ///< set by the plug-in
};

inline std::list<PluginRoute>& plugin_routes() {
    static std::list<PluginRoute> routes;
    return routes;
}

inline const PluginRoute& add_route(PluginRoute route) {
    const PluginRoute& added = plugin_routes().emplace_back(std::move(route));
    ::drogon::app().registerBeginningAdvice([&added] {
        if (!added.serve)
            refuse_start(
                "the operation '" + added.policy().operation +
                "' has no engine. Add {\"name\": \"nebis::drogon::Plugin\"} to `plugins` in Drogon's configuration, "
                "include <nebis/drogon_plugin.hpp> in one source file, and add routes before app().run()");
    });
    return added;
}

/// Returns a handler for Drogon with the path parameters of `handler`.
template <class Fn, class... P>
auto bind_to(const PluginRoute& route, Fn handler, Pack<P...>) {
    return [&route, fn = std::make_shared<Fn>(std::move(handler))](const ::drogon::HttpRequestPtr& in, Callback&& send,
                                                                   P... parameters) {
        route.serve(
            std::shared_ptr<BoundCall>(static_cast<BoundCall*>(new Call<Fn, P...>(fn, in, std::move(parameters)...))),
            std::move(send));
    };
}

/// The object on which Drogon calls the controller's other methods.
template <class Controller>
Controller& instance_of() {
    if constexpr (std::is_base_of_v<::drogon::DrObject<Controller>, Controller>) {
        static const auto instance = ::drogon::DrClassMap::getSingleInstance<Controller>();
        return *instance;
    } else {
        return ::drogon::internal::getControllerObj<Controller>();
    }
}

template <class Controller, class Method, class... A>
auto call_on_instance(Method Controller::*method, Pack<A...>) {
    ::drogon::app().getLoop()->queueInLoop([] { instance_of<Controller>(); });  // as Drogon does, after the plug-ins
    return [method](A... arguments) { return (instance_of<Controller>().*method)(std::forward<A>(arguments)...); };
}

template <class Fn>
auto protect_method(Fn method, Policy (*policy)(), const Pattern& pattern) {
    if constexpr (std::is_member_function_pointer_v<Fn>) {
        return protect_method(call_on_instance(method, typename nebis::detail::Method<Fn>::Args()), policy, pattern);
    } else if constexpr (std::is_same_v<
                             std::decay_t<typename nebis::detail::SplitLast<typename Wrapped<Fn>::Args>::Last>,
                             Transaction>) {
        return protect_method(Atomic<const Transaction&, Fn>{nullptr, std::move(method)}, policy, pattern);
    } else {
        const typename ShapeOf<Fn>::Parameters parameters{};
        return bind_to(add_route({policy, kind_of<Fn>, nullptr, false, pattern, nebis::detail::count_of(parameters)}),
                       std::move(method), parameters);
    }
}

}  // namespace nebis::drogon::detail
