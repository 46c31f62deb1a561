// SPDX-License-Identifier: Apache-2.0
// The C functions for the dashboard and the admin API.
#include "nebis/operators.h"

#include "base/json_writer.hpp"
#include "dashboard/site/embedded.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "inputs.hpp"
#include "outputs.hpp"
#include "runtime/context/operation_state.hpp"

#include <array>

namespace nebis::c {

struct OperatorTools {
    explicit OperatorTools(const Engine& engine) : admin(engine), api(admin) {}

    const Admin admin;
    const dashboard::ProgramApi api;
    std::shared_ptr<const dashboard::EmbeddedSite> site;  ///< guarded by the handle's mutex
};

namespace {

struct DashboardResponse : nebis_response {
    Response response;
    ResponseView view;
};

OperatorTools& tools_of(nebis_engine& handle) {
    const std::lock_guard lock(handle.mutex);
    if (!handle.operator_tools) handle.operator_tools = std::make_shared<OperatorTools>(handle.open->engine);
    return *handle.operator_tools;
}

std::shared_ptr<const dashboard::EmbeddedSite> site_of(nebis_engine& handle) {
    const std::lock_guard lock(handle.mutex);
    return handle.operator_tools ? handle.operator_tools->site : nullptr;
}

nebis_status fail_with(const dashboard::Problem& problem) {
    const nebis_status status = problem.code == "stale" ? NEBIS_STALE
                                : problem.status < 500  ? NEBIS_INVALID
                                : problem.status == 503 ? NEBIS_UNAVAILABLE
                                                        : NEBIS_INTERNAL;
    return fail(status, problem.detail + (problem.hint.empty() ? "" : " (" + problem.hint + ")"), problem.code);
}

}  // namespace
}  // namespace nebis::c

nebis_status nebis_open_dashboard(nebis_engine* engine, int on_loopback, char** base_path) {
    using namespace nebis;
    if (!engine || !base_path) return c::misuse("nebis_open_dashboard: an argument is null");
    return c::guarded([&] {
        c::OperatorTools& tools = c::tools_of(*engine);
        auto site =
            std::make_shared<const dashboard::EmbeddedSite>(tools.admin, engine->open->configuration, on_loopback != 0);
        const nebis_status given = c::give(site->base_path(), base_path);
        const std::lock_guard lock(engine->mutex);
        tools.site.swap(site);
        return given;
    });
}

nebis_status nebis_dashboard_link(nebis_engine* engine, const char* url, char** link) {
    using namespace nebis;
    if (!engine || !url || !link) return c::misuse("nebis_dashboard_link: an argument is null");
    return c::guarded([&] {
        const auto site = c::site_of(*engine);
        return site ? c::give(site->link(url), link)
                    : c::misuse("nebis_dashboard_link: call nebis_open_dashboard first");
    });
}

nebis_status nebis_serve_dashboard(nebis_engine* engine, const nebis_request* request, const char* peer,
                                   const nebis_response** response) {
    using namespace nebis;
    if (!engine || !request || !peer || !response) return c::misuse("nebis_serve_dashboard: an argument is null");
    *response = nullptr;
    return c::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = c::read_input("nebis_serve_dashboard", request, known)) return status;
        const auto site = c::site_of(*engine);
        if (!site) return c::misuse("nebis_serve_dashboard: call nebis_open_dashboard first");
        Request received;
        received.method = c::view(known.method);
        received.path = c::view(known.path);
        received.headers = c::headers_of(known.headers, known.header_count);
        received.body = c::view(known.body);
        auto made = std::make_unique<c::DashboardResponse>();
        made->response = http::detail::to_response(site->respond(std::move(received), peer));
        made->view.show(made->response);
        static_cast<nebis_response&>(*made) = made->view.shown;
        *response = made.release();
        return NEBIS_OK;
    });
}

void nebis_free_dashboard_response(const nebis_response* response) {
    delete static_cast<const nebis::c::DashboardResponse*>(response);
}

nebis_status nebis_call_admin_api(nebis_engine* engine, const char* path, nebis_bytes json, const char* actor,
                                  const nebis_result* result, char** answer) {
    using namespace nebis;
    if (!engine || !path || !actor || !answer) return c::misuse("nebis_call_admin_api: an argument is null");
    return c::guarded([&] {
        Resolution resolution;
        if (nebis_result known{}; result != nullptr) {
            if (const nebis_status status = c::read_input("nebis_call_admin_api", result, known)) return status;
            resolution = c::resolution_of(known, engine->open->presentation);
        }
        try {
            const dashboard::ProgramApi& api = c::tools_of(*engine).api;
            return c::give(api.post(path, std::string(c::view(json)), actor, result ? &resolution : nullptr), answer);
        } catch (const dashboard::Refusal& refusal) {
            return c::fail_with(refusal.problem);
        } catch (const IdempotentException& failure) {
            return c::fail_with(dashboard::Problem::from(failure.error()));
        }
    });
}

nebis_status nebis_declare_values(nebis_operation* operation, nebis_value_form form, nebis_value_check check,
                                  void* context) {
    using namespace nebis;
    if (!operation || (form != NEBIS_NO_VALUE && form != NEBIS_JSON_VALUE))
        return c::misuse("nebis_declare_values: the operation is null, or the form is not known");
    const auto objection = [check, context](const Response& response) {
        c::ResponseView view;
        view.show(response);
        std::array<char, 1024> text{};
        if (check != nullptr) check(context, &view.shown, text.data(), text.size() - 1);
        return std::string(text.data());
    };
    return c::guarded([&] {
        auto& state = *operation->operation.state();
        state.values.declare(form == NEBIS_JSON_VALUE ? runtime::ValueForm::json : runtime::ValueForm::none, objection);
        state.note_is_outdated = true;
        return NEBIS_OK;
    });
}

nebis_status nebis_describe_values(nebis_operation* operation, const char* shape, int has_status) {
    using namespace nebis;
    if (!operation || !shape) return c::misuse("nebis_describe_values: an argument is null");
    return c::guarded([&] {
        auto& state = *operation->operation.state();
        state.values.describe(base::valid_text(shape, 2'000), has_status != 0);
        state.note_is_outdated = true;
        return NEBIS_OK;
    });
}

nebis_status nebis_declare_refusal_types(nebis_operation* operation, const char* const* types) {
    using namespace nebis;
    if (!operation || !types) return c::misuse("nebis_declare_refusal_types: an argument is null");
    return c::guarded([&] {
        constexpr std::size_t max_types = 100;
        std::vector<std::string> names;
        for (; *types && names.size() < max_types; ++types) names.push_back(base::valid_text(*types, 255));
        auto& state = *operation->operation.state();
        state.values.set_refusal_types(std::move(names));
        state.note_is_outdated = true;
        return NEBIS_OK;
    });
}

nebis_status nebis_declare_traits(nebis_operation* operation, uint64_t traits) {
    if (!operation || (traits & ~std::uint64_t{NEBIS_OWN_ROWS | NEBIS_WINDOW}) != 0)
        return nebis::c::misuse("nebis_declare_traits: the operation is null, or a trait is not known");
    auto& state = *operation->operation.state();
    if ((traits & NEBIS_WINDOW) != 0) state.has_window = true;
    if ((traits & NEBIS_OWN_ROWS) != 0 && !state.has_own_rows.exchange(true)) state.note_is_outdated = true;
    return NEBIS_OK;
}
