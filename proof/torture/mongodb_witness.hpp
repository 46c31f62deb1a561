// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "document_stores.hpp"

namespace nebis::torture {

/// A replica set of three. Its witness is a change stream, which has every committed write with the document before it.
DocumentStore mongodb_store();

}  // namespace nebis::torture
