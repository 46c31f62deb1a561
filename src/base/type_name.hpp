// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/core/demangle.hpp>

#include <string>
#include <typeinfo>

namespace nebis::base {

/// The demangled name of a type.
inline std::string type_name(const std::type_info& type) { return boost::core::demangle(type.name()); }

}  // namespace nebis::base
