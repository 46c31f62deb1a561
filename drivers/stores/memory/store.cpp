// SPDX-License-Identifier: Apache-2.0
#include "admin_data.hpp"
#include "nebis/memory.hpp"
#include "protocol/record_rewriter.hpp"
#include "table.hpp"

#include <map>
#include <mutex>
#include <new>
#include <utility>

namespace nebis::memory {
namespace {

Error out_of_memory() { return {ErrorKind::unavailable, "out of memory"}; }

template <class Requests, class Outcomes, class Step>
void each(Requests in, Outcomes out, Step step) {
    for (std::size_t i = 0; i < in.size(); ++i) {
        try {
            out[i] = step(in[i]);
        } catch (const std::bad_alloc&) {
            out[i] = out_of_memory();
        }
    }
}

template <class T, class Step>
Result<T> guarded(Step step) {
    try {
        return step();
    } catch (const std::bad_alloc&) {
        return out_of_memory();
    }
}

class Session final : public StoreSession, public BacklogCensus {
public:
    explicit Session(std::shared_ptr<Table> table) : table_(std::move(table)) {}

    void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline) override {
        each(in, out, [this](const BeginRequest& request) { return table_->begin(request); });
    }
    void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline) override {
        each(in, out, [this](const FinishRequest& request) { return table_->finish(request); });
    }
    void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline) override {
        each(in, out, [this](const RenewRequest& request) { return table_->renew(request); });
    }
    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline) override {
        each(in, out, [this](const FindRequest& request) { return table_->find(request); });
    }
    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline) override {
        return guarded<std::vector<Record>>([&] { return table_->recover(request); });
    }
    Result<std::size_t> clean(const CleanRequest& request, Deadline) override { return table_->clean(request); }
    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline) override {
        return table_->purge(trace_id, version);
    }
    Result<StoreMillis> now(Deadline) override { return table_->now().millis; }
    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept, Deadline) override {
        return guarded<std::string>([&] { return table_->key_rule(operation, digest, accept); });
    }

    Result<Backlog> backlog(Deadline) override {
        return guarded<Backlog>([&] { return table_->backlog(); });
    }

private:
    std::shared_ptr<Table> table_;
};

class MemoryAdminSession final : public AdminSession, public protocol::RecordRewriter {
public:
    MemoryAdminSession(std::shared_ptr<Table> table, std::shared_ptr<AdminData> data)
        : table_(std::move(table)), data_(std::move(data)) {}

    Result<AdminSchema> schema(Deadline) override { return AdminSchema{true, true}; }
    Result<std::vector<Record>> list(const RecordQuery& query, Deadline deadline) override {
        return guarded<std::vector<Record>>([&] { return table_->list(query, deadline); });
    }
    Result<std::optional<Record>> find_archived(std::string_view, Deadline) override { return std::optional<Record>(); }
    Result<std::optional<std::string>> key_rule(std::string_view operation, Deadline) override {
        return guarded<std::optional<std::string>>([&] { return table_->stored_key_rule(operation); });
    }
    Result<void> add_entries(std::span<const SearchEntry> entries, Deadline) override {
        return change([&] { data_->add_entries(entries, now()); });
    }
    Result<std::vector<std::string>> search(std::span<const std::int64_t> tags, std::size_t limit, Deadline) override {
        return guarded<std::vector<std::string>>([&] { return data_->search(tags, limit); });
    }
    Result<void> put_notes(std::span<const Note> notes, Deadline) override {
        return change([&] { data_->put_notes(notes, now()); });
    }
    Result<std::vector<Note>> notes(std::string_view topic, std::string_view first, std::string_view last,
                                    std::size_t limit, Deadline) override {
        return guarded<std::vector<Note>>([&] { return data_->notes(topic, first, last, limit, now()); });
    }
    Result<void> put_audit(const AuditEntry& entry, Deadline) override {
        return change([&] { data_->put_audit(entry); });
    }
    Result<std::vector<AuditEntry>> audit(const AuditQuery& query, Deadline) override {
        return guarded<std::vector<AuditEntry>>([&] { return data_->audit(query); });
    }
    Result<std::size_t> expire(std::size_t limit, Deadline) override { return data_->expire(limit, now()); }

    Result<std::vector<Record>> get_records(RecordArea, std::span<const std::string> trace_ids, Deadline) override {
        return guarded<std::vector<Record>>([&] {
            std::vector<Record> records;
            for (const std::string& trace_id : trace_ids)
                if (auto found = table_->find({trace_id}); found && found->record)
                    records.push_back(*std::move(found->record));
            return records;
        });
    }
    Result<bool> replace_record(const Record& seen, const Record& record, Deadline) override {
        return guarded<bool>([&] { return table_->replace(seen, record); });
    }

private:
    template <class Step>
    static Result<void> change(Step step) {
        return guarded<void>([&] {
            step();
            return Result<void>();
        });
    }
    StoreMillis now() const { return table_->now().millis; }

    std::shared_ptr<Table> table_;
    std::shared_ptr<AdminData> data_;
};

class MemoryStore final : public Store, public AdminStore {
public:
    MemoryStore(Options options, std::shared_ptr<AdminData> admin_data)
        : table_(std::make_shared<Table>(std::move(options.clock))), admin_data_(std::move(admin_data)) {}

    std::string_view name() const noexcept override { return "memory"; }
    StoreTraits traits() const noexcept override {
        StoreTraits traits;
        traits.max_sessions = 8;
        traits.one_commit_for_begin_and_finish = true;  // trivially true: this store has no commits
        traits.durable = false;
        traits.shared = false;
        traits.in_process = true;
        return traits;
    }
    Result<void> verify(Deadline) override { return {}; }
    Result<void> create_schema(Deadline) override { return {}; }
    Result<std::unique_ptr<StoreSession>> open(Deadline) override {
        return std::unique_ptr<StoreSession>(std::make_unique<Session>(table_));
    }
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline) override {
        return std::unique_ptr<AdminSession>(std::make_unique<MemoryAdminSession>(table_, admin_data_));
    }
    bool wait_for_change(Deadline deadline) override { return table_->wait_for_change(deadline); }

private:
    std::shared_ptr<Table> table_;
    std::shared_ptr<AdminData> admin_data_;
};

}  // namespace

std::shared_ptr<Store> store(Options options) {
    return std::make_shared<MemoryStore>(std::move(options), std::make_shared<AdminData>());
}

void add_to(Drivers& drivers) {
    struct Known {
        std::mutex mutex;
        std::map<std::pair<std::string, std::string>, std::shared_ptr<Store>> stores;
        std::map<std::string, std::shared_ptr<AdminData>> admin_data;  ///< by data source
    };
    drivers.stores["memory"] =
        [known = std::make_shared<Known>()](const DriverSettings& settings) -> Result<std::shared_ptr<Store>> {
        const std::lock_guard lock(known->mutex);
        auto& store = known->stores[{settings.data_source, settings.table}];
        auto& admin_data = known->admin_data[settings.data_source];
        if (!admin_data) admin_data = std::make_shared<AdminData>();
        if (!store) store = std::make_shared<MemoryStore>(Options{}, admin_data);
        return store;
    };
}

}  // namespace nebis::memory
