// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"
#include "planted.hpp"

#include <string>

namespace nebis::test {

/// Always the same order.
inline std::string order_body() { return R"({"amount":"1","card":")" + secret + "\"}"; }

/// An order as a client sends it, under that key; always the same one.
inline Request order_request(const std::string& key) {
    Request request;
    request.method = "POST";
    request.path = "/orders";
    request.content_type = "application/json";
    request.headers = {{"Idempotency-Key", key}, {"Authorization", "Bearer " + secret}};
    request.body = order_body();
    return request;
}

}  // namespace nebis::test
