// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/policy.hpp"

namespace nebis {
class Operation;
}

namespace nebis::base {

/// What a value of `defaults` switches on. Code reads these flags, and never compares the version. Each flag has
/// exactly one row in config/default_changes.cpp, which describes it. The name of a flag is also the `rule` in logs,
/// metrics and the C API, so a released name stays.
struct Behaviours {
    // "0.3"
    bool cleans_up_in_local_time = false;
    bool refuses_hidden_records = false;
    bool stores_record_details = false;
    bool replays_all_headers = false;
    bool releases_key_on_retry_after = false;
    bool requests_gzip = false;
    bool keeps_default_route = false;
    bool refuses_foreign_patterns = false;
    bool relays_auth_responses = false;
    bool requires_dpop_proof = false;
    bool readiness_follows_upstream = false;
    bool watches_files = false;
    bool prefers_file_beside_configuration = false;
    bool records_late_responses = false;
    bool requires_close_notify = false;
    bool limits_body_memory = false;
    bool resends_unprotected_reads = false;
    bool manages_unprotected_streams = false;
    bool updates_hop_headers = false;
    bool purge_requires_status = false;
    bool pauses_on_outage = false;
    bool parks_after_few_crashes = false;
    bool uses_position_as_id = false;
    bool parks_expired_messages = false;
    bool resumes_settled_messages = false;
    bool rolls_back_grpc_errors = false;
    bool hashes_sent_content = false;
    bool retries_uncommitted_failures = false;
    bool holds_unknown_after_rollback = false;
    bool refuses_late_repeats = false;
    bool reports_unfinished_work = false;
    bool keys_listeners_by_message_id = false;
    bool handles_listener_failures = false;
    bool scopes_business_keys = false;
    bool requires_visible_caller = false;
    bool requires_named_user = false;
    bool refuses_shared_operation = false;
    bool runs_aspects_before_replay = false;

    // "0.4"
    bool compares_whole_sender = false;
    bool binds_to_credentials = false;
    bool binds_to_host = false;
    bool binds_void_calls_to_account = false;
    bool requires_effects = false;
    bool uses_declared_repeat_rules = false;
    bool requires_store_choice = false;

    // "0.5"
    bool enforces_step_rules = false;
    bool requires_failure_expression = false;
    bool holds_doubtful_failures = false;
    bool refuses_calls_outside_steps = false;
    bool requires_known_payments = false;
    bool holds_failed_deliveries = false;
    bool holds_effects_outside_transaction = false;

    // "0.6"
    bool marks_writes = false;
    bool tracks_standing_effects = false;
    bool refuses_unprotectable_methods = false;
    bool frees_failures_without_effect = false;
    bool refuses_keyless_repeats = false;
    bool passes_exceptions_to_server = false;
    bool limits_general_exception_rules = false;
    bool skips_redis_for_transactions = false;

    // "0.7"
    bool holds_half_done_requests = false;
    bool refuses_second_calls = false;
    bool refuses_late_window_repeats = false;
    bool separates_rpc_accounts = false;
    bool refuses_unsafe_entry_points = false;
    bool keeps_key_after_write = false;
    bool counts_database_steps = false;
    bool skips_redis_for_marked_writes = false;
};

using BehaviourFlag = bool Behaviours::*;

/// The flags are constants, computed from the rows. Defined in config/default_changes.cpp.
const Behaviours& behaviours_of(DefaultsVersion version) noexcept;
/// Defined in runtime/engine/engine.cpp.
const Behaviours& behaviours_of(const Operation& operation) noexcept;

}  // namespace nebis::base
