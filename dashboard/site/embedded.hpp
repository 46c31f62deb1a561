// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/site.hpp"
#include "router.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace nebis::dashboard {

/// The dashboard behind a program's own HTTP server, with the limits of `nebis dashboard`. **Threads**: safe.
class EmbeddedSite {
public:
    /// **Errors**: throws `IdempotentException` for a wrong or unsafe setting.
    EmbeddedSite(const Admin& admin, const Configuration& configuration, bool on_loopback);

    /// `request.path` is the request target as it was sent. `peer` is the IP address of the socket's other end.
    http::Reply respond(Request request, std::string_view peer) const;

    /// Empty, or such as "/nebis".
    const std::string& base_path() const noexcept { return base_path_; }
    /// See `Site::link`.
    std::string link(const std::string& url) const { return site_->link(url); }

private:
    http::Reply route(Request& request, std::string_view peer) const;

    const std::shared_ptr<Site> site_;
    std::string base_path_;
    http::Router router_;
};

/// The admin API for the program's own code, which needs no login. **Threads**: safe.
class ProgramApi {
public:
    explicit ProgramApi(const Admin& admin);

    /// Sends a POST to a path below /api/v1/, and returns the JSON of the response. `resolution` may be null.
    /// **Errors**: throws `Refusal` or `IdempotentException`.
    std::string post(std::string_view path, std::string json, const std::string& actor,
                     const Resolution* resolution) const;

private:
    const std::shared_ptr<Site> site_;
    http::Router router_;
};

}  // namespace nebis::dashboard
