// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::payload {

/// What an attempt that leaves a request with steps unfinished writes into the column `outcome_ref`:
///
///     steps:open    or    steps:stopped    or    steps:asked:<step>:<trace id>    or    steps:held:<step>:<trace id>
///
/// The next claim clears it, so an open record without it belongs to an attempt that had no end.
struct StepMark {
    /// What a retry finds: only steps that can run, an unknown one with a resolver, or one that needs an operator.
    /// `stopped` needs an operator or other code; the journal has the reason.
    enum class Kind : std::uint8_t { open, asked, held, stopped };
    Kind kind = Kind::open;
    std::string step = {}, trace_id = {};  ///< of the unknown step

    std::string text() const;
    static std::optional<StepMark> read(std::string_view outcome_ref);
};

}  // namespace nebis::payload
