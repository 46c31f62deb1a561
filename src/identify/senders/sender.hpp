// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace nebis::identify {

/// A key of this length counts as random, so that only its sender knows it.
inline constexpr std::size_t min_random_key_bytes = 16;

/// What an entry point knows about the sender of an HTTP request. See response_binding.hpp.
struct Sender {
    enum class EntryPoint : std::uint8_t {
        http_library,
        gateway,  ///< its request hash binds accounts, hosts and credentials, and its caller check knows no user
        c_api,
        spring,  ///< shares its records with the starter of release 0.3.0, and knows the servlet session
        direct,  ///< stands in for a request without a sender; see `as_direct_call`
    };

    EntryPoint entry_point = EntryPoint::http_library;
    std::string address = {};  ///< of the connection's other end; empty if it is not known

    /// Set if the `Request` is a function call and does not have these itself.
    std::optional<std::vector<Header>> headers = {};
    std::string query = {};
    /// The verified caller, which the request's keys may leave out. Not set: that of the request.
    std::optional<std::string> principal = {}, tenant = {};

    std::string session = {};        ///< the id of a session in which the application keeps something
    std::string empty_session = {};  ///< the id of one that holds nothing now, or has ended
    bool gets_no_response = false;   ///< the function returns nothing, so a repeat shows nothing to this sender

    std::vector<std::string> unbound = {};  ///< the gateway's, which include those of `http.unbound-names`
    std::string secret = {};                ///< `gateway.credential-secret`
    /// The gateway's caller names a header or cookie that the request lacks, so the request hash binds too little.
    bool lacks_named_credential = false;
    bool has_named_credential = false;

    /// A remote procedure call. Another instance of the calling service may repeat it, with other transport headers.
    /// Release 0.6.0 did not see its headers.
    struct ServiceCall {
        std::string tenant_without_accounts;
    };
    std::optional<ServiceCall> service_call = {};

    /// For a call within a process, whose own headers override those of the request that makes it: that request's
    /// headers. Release 0.7.0 saw only these.
    std::optional<std::vector<Header>> inherited_headers = {};
    std::optional<std::string> inherited_tenant = {};  ///< set if they gave the call another key
};

}  // namespace nebis::identify
