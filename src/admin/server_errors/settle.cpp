// SPDX-License-Identifier: Apache-2.0
#include "admin/server_errors/settle.hpp"

#include "base/owner_id.hpp"
#include "identify/senders/response_binding.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/record_details.hpp"
#include "payload/response_size.hpp"
#include "runtime/maintenance/stored_records.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <algorithm>
#include <utility>

namespace nebis::admin {
namespace {

/// The new response goes only to those who could get the error. Older releases name the sender only in the response.
Result<std::vector<Header>> binding_of_error(const payload::SpillFiles& files, const Record& opened) {
    const Response error = opened.response.value_or(Response());
    const bool is_in_file = payload::is_spilled(error);
    const Response whole = is_in_file ? files.whole(error) : error;
    for (const auto& binding :
         {identify::stored_binding(whole), identify::stored_binding(error), payload::claimed_binding(opened)})
        if (!binding.empty()) return binding;
    if (is_in_file && whole.tombstone)
        return Error(ErrorKind::corrupt, "the file with the stored error cannot be read, so its sender is not known",
                     {}, "run the command where the instances' spill.folder is available");
    return std::vector<Header>();
}

/// Returns `stored` with the operator's result, sealed if sealing is on.
Result<Record> with_resolution(const runtime::RecordTarget& target, Record stored, const Record& opened,
                               const Resolution& resolution) {
    stored.status = runtime::settled_status(resolution.kind);
    stored.owner = base::new_owner_id();
    stored.update_time = std::max(stored.now, stored.update_time + 1);
    stored.expire_time = std::max<StoreMillis>(stored.expire_time, stored.now + target.retention.count());
    stored.response.reset();
    if (!is_terminal(stored.status)) return stored;

    // The status may stay the same. Without a new version, a purge that had seen the error would delete this result.
    ++stored.version;
    const auto binding = binding_of_error(target.engine.answer_files, opened);
    if (!binding) return binding.error();
    Result<Response> response = payload::without_credentials(resolution.response);
    identify::add_binding(*response, *binding);
    if (!payload::fits_store(*response, target.store->response_limit()))
        response = Response{response->status, *binding, {}, true};
    if (const payload::Sealer& sealer = *target.engine.sealing; sealer.on())
        response = sealer.seal(*response, stored.trace_id, stored.version);
    if (!response) return std::move(response).error();
    stored.response = *std::move(response);
    return stored;
}

/// After a lost reply, the new owner shows whether the write was applied. The client may also have repeated it.
Result<bool> replace_and_verify(runtime::AdminClient& client, const Record& stored, const Record& settled) {
    auto replaced = runtime::replace_stored_record(client, stored, settled);
    if (replaced ? *replaced : replaced.error().kind() != ErrorKind::maybe_applied) return replaced;
    const auto now = runtime::get_stored_records(client, {&stored.trace_id, 1});
    if (now && !now->empty() && now->front().owner == settled.owner) return true;
    return replaced;
}

}  // namespace

Result<bool> has_settled_response(Admin::State& state, const RecordView& view) {
    if (view.archived || view.parent || view.standing || !is_terminal(view.record.status)) return false;
    const auto entries = state.notes().client().run([&](AdminSession& session, Deadline deadline) {
        return session.audit({.record_id = view.id, .limit = 1'000}, deadline);
    });
    if (!entries) return lacks_admin_tables(entries.error()) ? Result(false) : entries.error();
    const auto last = std::ranges::find(*entries, "done", &AuditEntry::result);
    const auto outcome =
        view.record.status == RecordStatus::rejected ? Resolution::Kind::refused : Resolution::Kind::happened;
    return last != entries->end() && last->action == runtime::audit_action(outcome) &&
           is_about_current_attempt(*last, view.record);
}

Result<bool> settle_server_error(Admin::State& state, const runtime::RecordTarget& target, const Table& table,
                                 const Record& seen, const Resolution& resolution, std::string_view reason) {
    runtime::AdminClient& client = *table.shard.admin;
    const auto found = runtime::get_stored_records(client, {&seen.trace_id, 1});
    if (!found) return found.error();
    if (found->empty() || found->front().version != seen.version || found->front().status != seen.status) return false;
    const Record& stored = found->front();
    Record opened = stored;
    if (auto read = target.engine.sealing->open(opened); !read) return std::move(read).error();
    const auto settled = with_resolution(target, stored, opened, resolution);
    if (!settled) return settled.error();
    return runtime::replace_uncached(target, state.core.scheduler(), *settled, reason, [&] {
        auto replaced = replace_and_verify(client, stored, *settled);
        if (!replaced || !*replaced) return replaced;
        if (opened.response) target.engine.answer_files.drop(*opened.response);
        if (settled->version != stored.version) (void)runtime::copy_cause(state.notes(), stored, settled->version);
        return replaced;
    });
}

}  // namespace nebis::admin
