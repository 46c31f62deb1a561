// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "record_server.hpp"
#include "wire.hpp"

#include <memory>

namespace nebis::sim {

/// A driver as it should be, for a server that is reached over a wire as it shouldn't.
/// A finish waits up to `lock_wait` for a row that a transaction holds.
/// With `watches`, it asks the server about a silent session, as the drivers of database servers do.
std::shared_ptr<Store> model_store(Wire& wire, RecordServer& server, std::size_t sessions, bool counts, Nanos lock_wait,
                                   bool watches);

/// What an `atomic` body does in its transaction: it happens with the commit, or not at all.
class Business {
public:
    void also(std::function<void()> effect) { effects_.push_back(std::move(effect)); }
    void commit() const {
        for (const auto& effect : effects_) effect();
    }

private:
    std::vector<std::function<void()>> effects_;
};

/// Its transactions. The body gets a `Business*`.
std::shared_ptr<TransactionRunner> model_runner(Wire& wire, RecordServer& server);

inline Nanos moment_of(Deadline deadline) { return deadline.time_since_epoch().count(); }

}  // namespace nebis::sim
