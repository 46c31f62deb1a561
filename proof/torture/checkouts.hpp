// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call.hpp"
#include "nebis/http.hpp"

namespace nebis::torture {

/// Adds POST /checkouts, which makes two payments as steps. Each one's note is "<note> <step> <the request's token>".
void take_checkouts(http::Server& web, const Engine& engine, const shop::Endpoint& bank);

}  // namespace nebis::torture
