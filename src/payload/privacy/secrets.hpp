// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <optional>
#include <string>

/// Keeps passwords and login tokens out of records that are not sealed. A secret is a text in a JSON member or form
/// field that has one of `base::secret_names`. An empty text is none, and neither is one of asterisks.
namespace nebis::payload {

/// Overwrites each secret with asterisks, and returns whether there was one. `text` is JSON, a form, or a list of items
/// that contains JSON. Its length does not change.
bool mask_secrets(std::string& text);

/// What is stored in place of a response that has a secret, or nothing if it has none. A success becomes a tombstone. A
/// failure is masked, because "done" would be the wrong answer to its repeat.
std::optional<Response> without_secrets(const Response& response);

}  // namespace nebis::payload
