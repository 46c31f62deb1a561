// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <typeinfo>
#include <vector>

namespace nebis::platform {

/// The name of a type, then those of all its bases. A name with the standard library's ABI tags is followed by the
/// name that users write, such as std::filesystem::filesystem_error.
std::vector<std::string> names_with_bases(const std::type_info& type);

}  // namespace nebis::platform
