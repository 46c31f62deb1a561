// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"
#include "runtime/reporting/note_store.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>

namespace nebis::runtime {

/// Notes a request as its caller's latest, and returns the number of its series. A series ends when the caller sends a
/// request with another trace id. The note is kept for at least `keep`.
///
/// Simultaneous copies of one request compute the same number, so the note needs no compare-and-set.
Result<std::uint64_t> note_latest_request(const NoteStore& notes, const Request& request, std::string_view trace_id,
                                          std::chrono::milliseconds keep, Deadline deadline);

}  // namespace nebis::runtime
