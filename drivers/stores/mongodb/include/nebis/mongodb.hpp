// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "nebis/store.hpp"

#include <memory>
#include <string>

/// A store in MongoDB 5.0 or newer. Every write waits for the journals of a majority. It has no `atomic` mode.
namespace nebis::mongodb {

struct Options {
    std::string url;            ///< such as "mongodb://app:secret@db1,db2,db3/shop?replicaSet=rs0"
    std::string database = {};  ///< this and the login override those of the URL
    std::string username = {};
    std::string password = {};
    std::string password_file = {};           ///< read again after the server refuses the login
    std::string table = "idempotent_record";  ///< the collection
};

/// Returns the store, which connects on first use. The first call loads libmongoc and sets its log handler, so a
/// program with a handler of its own sets that afterwards.
///
/// **Errors**: `misconfigured` for invalid options or if libmongoc is not installed, and from `verify` for a set-up
/// that can lose records. No error contains the URL. **Threads**: safe.
Result<std::shared_ptr<Store>> store(Options options);

/// Registers the store driver "mongodb", its settings and its migrations.
void add_to(Drivers& drivers);

}  // namespace nebis::mongodb
