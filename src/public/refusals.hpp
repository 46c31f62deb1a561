// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <exception>
#include <string_view>

/// A refusal's type name is stored as a header of its response. Transports build a refusal from status and body alone,
/// so it never reaches their clients, and versions that do not know the header ignore it.
namespace nebis::runtime {

/// Adds the type name to a refusal, unless it is empty or `nebis::Rejected` itself.
void add_refusal_type(Response& refusal, std::string_view type);

/// What the duplicate of a REJECTED call gets: the registered type, or a `Rejected`.
std::exception_ptr replayed_refusal(const Response& refusal);

}  // namespace nebis::runtime
