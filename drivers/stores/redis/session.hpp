// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "nebis/store.hpp"
#include "redis_client/router.hpp"
#include "retention.hpp"

#include <atomic>
#include <memory>

namespace nebis::redis::records {

/// The bucket at which each maintenance task continues, so that a busy bucket does not starve the others.
struct Rounds {
    std::atomic<std::size_t> recover{0};
    std::atomic<std::size_t> clean{0};
};

/// What all sessions of a store share.
struct Shared {
    std::shared_ptr<ServerTopology> servers;
    Names names;
    Confirm confirm;
    Rounds rounds;
    RetentionGuard retention;
};

std::unique_ptr<StoreSession> make_session(std::unique_ptr<Router> line, std::shared_ptr<Shared> shared);

}  // namespace nebis::redis::records
