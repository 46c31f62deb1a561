// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/body/json_tape.hpp"
#include "identify/limits.hpp"
#include "nebis/error.hpp"

#include <string_view>

namespace nebis::identify {

/// Reads an XML document so that key rules can name its values. The root element is the document. An element with
/// child elements, or with attributes and no text, is an object whose members are those children and attributes
/// ("@id"). Any other element is its text. Namespace prefixes are ignored.
/// **Errors**: `rejected_input` with code "body-invalid" or "body-too-large". A DOCTYPE is refused.
Result<void> parse_xml(JsonTape& tape, std::string_view body, const HashLimits& limits);

}  // namespace nebis::identify
