// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "support/servers.hpp"
#include "witness.hpp"

/// For a server of the kind "opensearch-history".
namespace nebis::torture {

/// Makes new indices keep their whole history, and returns the server's URL.
std::string prepare_opensearch(const test::Server& server);
/// Reads the record index's durable writes in the order of their sequence numbers.
std::unique_ptr<Witness> opensearch_witness(const test::Server& server);

}  // namespace nebis::torture
