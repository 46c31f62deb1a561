// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/admin_store.hpp"

namespace nebis::mongodb {

std::unique_ptr<StoreSession> make_session(std::unique_ptr<Connection> connection);
std::unique_ptr<AdminSession> make_admin_session(std::unique_ptr<Connection> connection);

}  // namespace nebis::mongodb
