// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

#include <string>
#include <utility>
#include <vector>

namespace nebis {

/// Declares the key `url` of a driver that parses its own URL. Add it to the driver's `store_keys` or `gate_keys`.
///
/// The driver receives the URL unchanged, and Nebis treats it as a secret. A URL with one of the `schemes` selects the
/// driver, so `driver` may be omitted. Write them in lower case, without "://". With `driver`, any URL is passed on.
inline DriverKey url_key(std::vector<std::string> schemes, std::string about) {
    DriverKey key;
    key.name = "url";
    key.kind = DriverKey::Kind::secret;
    key.choices = std::move(schemes);
    key.about = std::move(about);
    key.required = true;
    return key;
}

}  // namespace nebis
