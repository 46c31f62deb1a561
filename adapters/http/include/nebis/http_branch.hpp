// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/branch.hpp"
#include "nebis/http.hpp"

#include <cstdint>
#include <string_view>

namespace nebis::http {

/// How a coordinator calls a branch and reads its answer. See docs/coordinators.md.
enum class BranchProtocol : std::uint8_t { dtm, seata };

/// Serves all phases of a branch at `route`. The query parameter `op` names the phase.
void serve_branch(Server& server, std::string_view route, BranchProtocol protocol, const Branch& branch);

/// Answers one call of a branch, for a program that has its own server.
Reply branch_reply(const Request& request, BranchProtocol protocol, const Branch& branch);

}  // namespace nebis::http
