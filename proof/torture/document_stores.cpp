// SPDX-License-Identifier: Apache-2.0
#include "document_stores.hpp"

#include "mongodb_witness.hpp"
#include "opensearch_witness.hpp"

#include <algorithm>

namespace nebis::torture {

const std::vector<DocumentStore>& document_stores() {
    static const std::vector<DocumentStore> all{
        {"elasticsearch", "opensearch-history", prepare_opensearch, opensearch_witness},
#ifdef NEBIS_WITH_MONGODB
        mongodb_store(),
#endif
    };
    return all;
}

const DocumentStore* document_store(const std::string& driver) {
    const auto found = std::ranges::find(document_stores(), driver, &DocumentStore::driver);
    return found == document_stores().end() ? nullptr : &*found;
}

}  // namespace nebis::torture
