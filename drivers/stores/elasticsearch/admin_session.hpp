// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "record_index.hpp"

namespace nebis::elasticsearch {

/// admin_session.cpp implements AdminSession, and transfer.cpp implements TransferSession.
class OperatorSession final : public AdminSession, public TransferSession {
public:
    OperatorSession(const std::shared_ptr<Cluster>& cluster, std::shared_ptr<RecordIndex> table)
        : table_(std::move(table)),
          entries_(cluster, Index::Kind::entries),
          notes_(cluster, Index::Kind::notes),
          audit_(cluster, Index::Kind::audit) {}

    Result<AdminSchema> schema(Deadline deadline) override;
    Result<std::vector<Record>> list(const RecordQuery& query, Deadline deadline) override;
    Result<std::optional<Record>> find_archived(std::string_view, Deadline) override { return std::optional<Record>(); }
    Result<std::optional<std::string>> key_rule(std::string_view operation, Deadline deadline) override {
        return table_->key_rule(operation, deadline);
    }
    Result<void> add_entries(std::span<const SearchEntry> entries, Deadline deadline) override;
    Result<std::vector<std::string>> search(std::span<const std::int64_t> tags, std::size_t limit,
                                            Deadline deadline) override;
    Result<void> put_notes(std::span<const Note> notes, Deadline deadline) override;
    Result<std::vector<Note>> notes(std::string_view topic, std::string_view first, std::string_view last,
                                    std::size_t limit, Deadline deadline) override;
    Result<void> put_audit(const AuditEntry& entry, Deadline deadline) override {
        return put_audits({&entry, 1}, deadline);
    }
    Result<void> put_audits(std::span<const AuditEntry> entries, Deadline deadline) override;
    Result<std::vector<AuditEntry>> audit(const AuditQuery& query, Deadline deadline) override;
    Result<std::size_t> expire(std::size_t limit, Deadline deadline) override;

    TransferTraits transfer_traits() const noexcept override { return {}; }
    Result<ScanPage<Record>> scan_records(RecordArea, std::string_view cursor, std::size_t limit,
                                          Deadline deadline) override {
        return table_->scan(cursor, limit, deadline);
    }
    Result<std::vector<Record>> get_records(RecordArea, std::span<const std::string> trace_ids,
                                            Deadline deadline) override;
    Result<void> insert_records(RecordArea, std::span<const Record> records, Deadline deadline) override;
    Result<bool> replace_record(const Record& seen, const Record& record, Deadline deadline) override;
    Result<std::size_t> remove_records(RecordArea, std::span<const Record> seen, Deadline deadline) override;
    Result<std::uint64_t> version_floor(Deadline deadline) override;
    Result<void> raise_version_floor(std::uint64_t floor, Deadline deadline) override;
    Result<ScanPage<std::string>> scan_entries(std::string_view cursor, std::size_t limit, Deadline deadline) override;
    Result<void> remove_entries(std::span<const std::int64_t> id_tags, Deadline deadline) override;
    Result<ScanPage<Note>> scan_notes(std::string_view cursor, std::size_t limit, Deadline deadline) override;
    Result<void> remove_notes(std::span<const Note> notes, Deadline deadline) override;

private:
    const std::shared_ptr<RecordIndex> table_;
    const Index entries_, notes_, audit_;
};

std::string note_id(const Note& note);
Note read_note(const Json& document);
/// Deletes at most `limit` documents that match, and returns their number.
Result<std::size_t> delete_matching(const Index& index, Search search, std::size_t limit, Deadline deadline);

}  // namespace nebis::elasticsearch
