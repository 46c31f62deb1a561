// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "nebis/answer.hpp"
#include "nebis/store.hpp"

#include <exception>
#include <string>
#include <typeinfo>

namespace nebis::runtime {

/// What a handler's exception says about the effect.
struct Classification {
    RecordStatus status = RecordStatus::unknown;  ///< SUCCESS, FAIL, REJECTED or UNKNOWN
    Response refusal;                             ///< for REJECTED: the response for every duplicate
};

/// Decides by how certain the effect is, in this order: the operation's ExceptionClassifier, Nebis's own exception
/// types, the configured lists (a listed type includes its derived types), known timeouts and lost connections, and
/// finally `unlisted`. An `atomic` transaction has certainly rolled back, so there an exception is FAIL unless it is
/// marked as rejected or unknown.
Classification classify(const config::OperationSettings& settings, const std::exception_ptr& failure) noexcept;

}  // namespace nebis::runtime
