// SPDX-License-Identifier: Apache-2.0
#include "mongodb_witness.hpp"

#include "support/mongodb.hpp"

namespace nebis::torture {
namespace {

using mongodb::Array;
using mongodb::Doc;
using mongodb::View;
using test::mongo::soon;

/// Reads a document without the store's own decoder. A tombstone has no status.
std::optional<proof::RowState> document_state(View document) {
    if (!document.has("status")) return std::nullopt;
    return proof::RowState{static_cast<RecordStatus>(document.number("status")),
                           static_cast<std::uint64_t>(document.number("version")),
                           std::string(document.text("owner")),
                           document.number("lease_expire_time"),
                           document.number("expire_time"),
                           std::string(document.text("response")).append(document.text("response_rest"))};
}

class MongoWitness final : public Witness {
public:
    explicit MongoWitness(const std::string& url) : client_(url) {
        client_.apply(R"({"collMod": "idempotent_record", "changeStreamPreAndPostImages": {"enabled": true}})");
        next_batch({});
    }

    Testimony read() override {
        // This write marks the end of what is read now.
        client_.write(mongodb::Write::insert, client_.table(), Doc{{"_id", ++marker_}}, soon()).value();
        Testimony said;
        for (bool complete = false; !complete;) {
            const Doc batch = next_batch(
                {{"resumeAfter", position_}, {"fullDocument", "required"}, {"fullDocumentBeforeChange", "required"}});
            for (const View event : batch.view().children()) {
                complete = complete || event.child("documentKey").number("_id") == marker_;
                add(event, said);
            }
        }
        return said;
    }

    std::int64_t count(RecordStatus status) override { return count_where({{"status", static_cast<int>(status)}}); }
    std::int64_t records(StoreMillis last_written_before) override {
        return count_where({{"status", Doc{{"$ne", static_cast<int>(RecordStatus::unknown)}}},
                            {"update_time", Doc{{"$lt", mongodb::Date{last_written_before}}}}});
    }

private:
    /// Opens the stream anew each time, because its server may have been killed.
    Doc next_batch(const Doc& options) {
        const Doc reply = client_
                              .read({{"aggregate", client_.table()},
                                     {"pipeline", Array{Doc{{"$changeStream", options}}}},
                                     {"cursor", Doc{{"batchSize", 100'000}}}},
                                    soon())
                              .value();
        const View cursor = reply.view().child("cursor");
        position_ = Doc::copy_of(cursor.child("postBatchResumeToken"));
        return Doc::copy_of(cursor.child("firstBatch"));
    }

    static void add(View event, Testimony& said) {
        const View after = event.child("fullDocument");
        proof::RowChange change{after.number("update_time"), document_state(event.child("fullDocumentBeforeChange")),
                                document_state(after)};
        if (!change.after) change.at = event.number("wallTime");
        if (change.before || change.after)
            said.trail.push_back({event.child("documentKey").byte_text("_id"), std::move(change)});
    }

    std::int64_t count_where(const Doc& filter) {
        return client_.read({{"count", client_.table()}, {"query", filter}}, soon()).value().view().number("n");
    }

    test::mongo::Client client_;
    Doc position_;
    std::int64_t marker_ = 0;
};

}  // namespace

DocumentStore mongodb_store() {
    return {"mongodb", "mongodb-replicated", &test::mongo::replica_set_url, [](const test::Server& servers) {
                return std::make_unique<MongoWitness>(test::mongo::replica_set_url(servers));
            }};
}

}  // namespace nebis::torture
