// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/request_forms.hpp"
#include "nebis/engine.hpp"

/// An origin is a virtual host or namespace of a broker. Two of them may number their messages alike, so each has its
/// own keys. The first one that an operation consumes keeps the plain keys, so a service with one origin finds the
/// records of every release, and every release finds its records. A renamed operation inherits its first origin.
namespace nebis::admin {

/// Call it before the origin's first message. It may wait for the store, as registering an operation does.
Result<void> register_origin(const Engine& engine, const Operation& operation, std::string_view name);

bool has_keys_per_caller(const Operation& operation) noexcept;

/// Returns nothing if the operation has no origins.
std::optional<identify::RequestForms::Origin> origin_of(const Operation& operation, std::string_view name,
                                                        bool redelivered);

/// False for the first origin. If the operation has no origins, the default one, "/", counts as the first.
bool is_further_origin(const Operation& operation, std::string_view name);

}  // namespace nebis::admin
