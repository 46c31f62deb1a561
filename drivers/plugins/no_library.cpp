// SPDX-License-Identifier: Apache-2.0
// Replaces library.cpp in the portable library.
#include "library.hpp"

namespace nebis::plugins {

Result<nebis_plugin> load_library(const std::string&) {
    return Error(ErrorKind::misconfigured, "the portable library cannot load plug-ins", {},
                 "write the extension in your application, or use the full library for Linux");
}

}  // namespace nebis::plugins
