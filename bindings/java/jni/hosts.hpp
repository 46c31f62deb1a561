// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/host.h"
#include "upcall.hpp"

#include <string_view>

namespace nebis::jni {

/// The functions of io.nebis.jni.SqlHost. Their context is an `Upcall`.
extern const nebis_host_sql sql_functions, resuming_sql_functions;

/// Describes an io.nebis.jni.Host of this kind. Its `release` deletes `upcall`.
nebis_host_section host_of(const char* section, std::string_view kind, Upcall* upcall) noexcept;

}  // namespace nebis::jni
