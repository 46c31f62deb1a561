// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/host_redis.h"

namespace nebis::jni {

/// Calls io.nebis.jni.RedisHost. The context is an `Upcall`.
extern const nebis_host_redis redis_functions;

}  // namespace nebis::jni
