// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <utility>

/// Errors that MySQL and PostgreSQL report alike.
namespace nebis::driver {

/// Turns `maybe_applied` into `unavailable`. For a read, or a transaction whose COMMIT was never sent.
inline Error surely_not_applied(Error error) {
    if (error.kind() != ErrorKind::maybe_applied) return error;
    return Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint()).with_code(error.code());
}

inline Error locked_record_changed(std::string code) {
    return Error(ErrorKind::maybe_applied, "a record changed while this session held its lock", {},
                 "check the record table for triggers")
        .with_code(std::move(code));
}

}  // namespace nebis::driver
