// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "order_book.hpp"

#include <nebis/gate.hpp>

#include <memory>
#include <string>

namespace nebis::torture {

/// For stores without transactions, which take no orders. `where` is the `host:port` of a Redis, or `driver=URL`.
std::unique_ptr<shop::OrderBook> payments_only(const std::string& where);

/// Locks of etcd or ZooKeeper: `etcd=host:port,…`. **Errors**: throws.
std::shared_ptr<Gate> lock_gate(const std::string& where);

}  // namespace nebis::torture
