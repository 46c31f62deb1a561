// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/access.hpp"
#include "dashboard/site/access_token.hpp"
#include "dashboard/site/api.hpp"
#include "dashboard/site/bulk_jobs.hpp"
#include "dashboard/site/problem.hpp"
#include "dashboard/site/routes.hpp"
#include "dashboard/site/uploads.hpp"
#include "nebis/admin.hpp"
#include "telemetry/log_limit.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace nebis::dashboard {

/// The routes of the API and the page, and the checks that every request to them passes. **Threads**: safe.
class Site : public std::enable_shared_from_this<Site> {
public:
    /// More requests than this at one time get 503.
    static constexpr std::size_t max_requests = 32;

    Site(Admin admin, bool on_loopback) : admin_(std::move(admin)), on_loopback_(on_loopback) {}

    /// Call it before the first request.
    void configure(Settings settings);
    std::vector<Route> routes(const std::string& base_path);
    bool is_open() const;
    /// The page's address for stderr: `url`, with the token if that is needed and stderr is a terminal.
    std::string link(const std::string& url) const;
    const Admin& admin() const noexcept { return admin_; }

    /// Serves a request below /api/v1/ for the program's own code, which is an operator without a login. `resolution`
    /// may be null; see `ApiCall::resolution`. **Errors**: throws `Refusal` or `IdempotentException`.
    std::string call_as_program(const ApiRoute& route, const Request& request, const std::string& actor,
                                const Resolution* resolution);

private:
    using Page = std::function<http::Reply(const Request&, const Settings&, const Visitor&)>;

    std::shared_ptr<const Settings> settings() const;
    http::Reply serve(const Request& request, const Page& page);
    http::Reply serve_admitted(const Request& request, const Page& page);
    void warn(telemetry::LogLimit& limit, std::string_view message, std::string_view detail) const;

    const Admin admin_;
    const bool on_loopback_;
    mutable std::mutex mutex_;
    std::shared_ptr<const Settings> settings_;  ///< guarded by `mutex_`
    std::unique_ptr<const AccessToken> token_;  ///< set once, before the first settings that need it
    BulkJobs jobs_;
    Uploads uploads_;
    PasswordLogin passwords_;
    std::atomic<std::size_t> requests_ = 0;
    telemetry::LogLimit login_log_, failure_log_;
};

}  // namespace nebis::dashboard
