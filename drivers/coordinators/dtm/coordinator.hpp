// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dtm/api.hpp"
#include "nebis/extend.hpp"

#include <string>

namespace nebis::dtm {

/// The id of the branch that holds a saga's definition. The names of TCC branches cannot contain a colon.
inline constexpr std::string_view saga_branch = "nebis:saga";

/// Not a suffix: in its default store, dtm does not find the branches of an id that is the start of another.
inline std::string saga_gid(const std::string& gid) { return "saga-" + gid; }

/// The hooks for dtm; README.md explains the order of their calls. They keep no state, so any instance can end any
/// transaction.
class Coordinator final : public TransactionHooks {
public:
    explicit Coordinator(Settings settings) : api_(std::move(settings)) {}

    Result<std::string> before_transaction(const Execution& execution) override;
    Result<void> commit(const std::string& gid) override;
    Result<void> rollback(const std::string& gid) override;
    /// Also aborts a transaction that is still open, and starts the saga of one that is committed.
    Result<Decision> decision(const std::string& gid) override;

    Api& api() noexcept { return api_; }

private:
    Result<Decision> saga_decision(const std::string& gid, const std::string& definition);

    Api api_;
};

}  // namespace nebis::dtm
