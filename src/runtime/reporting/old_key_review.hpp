// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/reporting/note_store.hpp"

#include <span>

/// Decides when an operation stops reading the keys of earlier releases.
///
/// Every instance rewrites the operation's note at its start and each hour. An instance that makes other keys leaves
/// out our `OldKeyPeriod`, so we read the note before we rewrite it. A note without that period shows that such an
/// instance has run since, and may run on until it is next heard of: the period starts again, and lasts three hours.
/// It ends when it has passed, and every record from before its end has expired. Whatever cannot be read counts as a
/// record under an old key.
namespace nebis::runtime {

/// Returns the period in the operation's note. If the store has never seen the operation, it notes that there are no
/// old keys. Call it before the key rule is stored, so that an instance which finds the rule also finds the note.
OldKeyPeriod read_old_key_period(const EngineContext& context, const NoteStore& notes,
                                 const config::OperationSettings& settings, const identify::IdentifyRules& rules,
                                 std::span<const Shard> shards);

/// Joins the operation's period with the one that its note has now. Returns true if the note must be rewritten.
bool review_old_keys(OperationState& operation, const OldKeyPeriod& noted);

/// Ends the period if it has passed and its records have expired. Call it just after `review_old_keys`. It blocks.
void end_old_keys(const EngineContext& context, OperationState& operation);

}  // namespace nebis::runtime
