// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

/// A store in Elasticsearch 7.10 or newer, or in OpenSearch. They have no transactions, so there is no `atomic` mode.
namespace nebis::elasticsearch {

/// These take precedence over a login in the URL. No secret appears in a log or an error.
struct Credentials {
    std::string username = {};
    std::string password = {};
    std::string password_file = {};  ///< read for each request, so a new password needs no restart
    std::string api_key = {};        ///< Elasticsearch's encoded API key, instead of a user
};

/// The server's certificate and its name are always verified.
struct Tls {
    bool enabled = false;          ///< an https URL also enables it
    std::string ca_file = {};      ///< PEM; empty: the system's authorities
    std::string cert_file = {};    ///< a client certificate (PEM)
    std::string key_file = {};     ///< its private key (PEM)
    std::string server_name = {};  ///< for SNI and the certificate check; empty: the URL's host
};

struct Options {
    /// Nodes of one cluster: "https://user:password@search-1:9200,search-2:9200". If one fails, the next is used.
    std::string url = {};
    std::string index_prefix = "nebis-";
    std::string table = "idempotent_record";  ///< the records' alias is `index_prefix` followed by this
    Credentials credentials = {};
    Tls tls = {};
    std::chrono::milliseconds connect_timeout{1000};  ///< for each node
    std::size_t max_request_bytes = 10 << 20;         ///< the largest HTTP request that the server accepts
};

/// Returns the store, which connects on first use.
///
/// **Errors**: `misconfigured` for invalid options, and from `verify` if the index is missing or can lose records.
/// **Time**: every call returns by its deadline. **Threads**: safe.
Result<std::shared_ptr<Store>> store(Options options);

/// Creates and drops the indices; see nebis/migrate.hpp.
Result<std::shared_ptr<Migrations>> migrations(Options options);

/// Registers the store driver "elasticsearch" and its settings.
void add_to(Drivers& drivers);

}  // namespace nebis::elasticsearch
