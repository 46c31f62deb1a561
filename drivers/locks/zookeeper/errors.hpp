// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

namespace nebis::zookeeper {

/// Converts a failure code of the C client. `sent` is false if the request certainly was not sent. `write` is true if
/// the request changes data.
Error error_of(int code, bool sent, bool write);

/// The error for a reply that did not arrive before the deadline.
Error timed_out(bool write);

}  // namespace nebis::zookeeper
