// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/transfer_store.hpp"

namespace nebis::mongodb {

/// The `_id` of a note. It sorts by topic and then by name.
inline std::string note_id(std::string_view topic, std::string_view name) {
    return std::string(topic).append("\t").append(name);
}
Note decode_note(View document);

/// The part of the admin session that `nebis copy` and `nebis erase` use.
class MongoTransfer : public TransferSession {
public:
    explicit MongoTransfer(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

    TransferTraits transfer_traits() const noexcept override { return {}; }
    Result<ScanPage<Record>> scan_records(RecordArea, std::string_view cursor, std::size_t limit, Deadline) override;
    Result<std::vector<Record>> get_records(RecordArea, std::span<const std::string> trace_ids, Deadline) override;
    Result<void> insert_records(RecordArea, std::span<const Record> records, Deadline) override;
    Result<bool> replace_record(const Record& seen, const Record& record, Deadline) override;
    Result<std::size_t> remove_records(RecordArea, std::span<const Record> seen, Deadline) override;
    Result<std::uint64_t> version_floor(Deadline) override;
    Result<void> raise_version_floor(std::uint64_t floor, Deadline) override;
    Result<ScanPage<std::string>> scan_entries(std::string_view cursor, std::size_t limit, Deadline) override;
    Result<void> remove_entries(std::span<const std::int64_t> id_tags, Deadline) override;
    Result<ScanPage<Note>> scan_notes(std::string_view cursor, std::size_t limit, Deadline) override;
    Result<void> remove_notes(std::span<const Note> notes, Deadline) override;

protected:
    const std::unique_ptr<Connection> connection_;
};

}  // namespace nebis::mongodb
