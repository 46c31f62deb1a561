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

/// The type name of a stored refusal; empty if it has none.
std::string_view stored_type_of(const Response& refusal) noexcept;

/// Makes a step's failure again, as the first of `types` that is registered or standard, or else as `NotExecuted`.
std::exception_ptr replayed_failure(const Response& failure, const std::vector<std::string>& types);
/// Whether `replayed_refusal` or `replayed_failure` makes exactly this type.
bool is_replayed_with_type(std::string_view type, bool is_refusal);

}  // namespace nebis::runtime
