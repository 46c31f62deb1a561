// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/access.hpp"
#include "admin/bulk_jobs.hpp"
#include "admin/problem.hpp"
#include "admin/uploads.hpp"
#include "nebis/admin.hpp"
#include "telemetry/log_limit.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

namespace nebis::gateway::admin {

/// The routes of the API and the page, and the checks that every request to them passes. **Threads**: safe.
class Site : public std::enable_shared_from_this<Site> {
public:
    /// More requests than this at one time get 503.
    static constexpr std::size_t max_requests = 32;

    Site(Admin admin, bool on_loopback) : admin_(std::move(admin)), on_loopback_(on_loopback) {}

    /// Call it before the first request.
    void configure(Settings settings);
    void add_routes(http::Server& server, const std::string& base_path);
    bool is_open() const;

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
    BulkJobs jobs_;
    Uploads uploads_;
    PasswordLogin passwords_;
    std::atomic<std::size_t> requests_ = 0;
    telemetry::LogLimit login_log_, failure_log_;
};

}  // namespace nebis::gateway::admin
