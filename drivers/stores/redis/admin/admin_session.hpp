// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "session.hpp"

#include <memory>

namespace nebis::redis::records {

/// `line` does not wait for replicas. The audit log uses a second one that does.
std::unique_ptr<AdminSession> make_admin_session(std::unique_ptr<Router> line, std::shared_ptr<Shared> shared);

}  // namespace nebis::redis::records
