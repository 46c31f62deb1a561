// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "support/servers.hpp"
#include "witness.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace nebis::torture {

/// A store that is configured by one URL. It has no transactions, so it takes only payments.
struct DocumentStore {
    std::string driver;
    std::string server_kind;  ///< as tools/servers names it
    /// Called once, after the servers have started.
    std::function<std::string(const test::Server&)> url;
    /// Called once, after the services have created the schema.
    std::function<std::unique_ptr<Witness>(const test::Server&)> witness;
};

/// Those that this build has.
const std::vector<DocumentStore>& document_stores();
/// Returns null for any other store.
const DocumentStore* document_store(const std::string& driver);

}  // namespace nebis::torture
