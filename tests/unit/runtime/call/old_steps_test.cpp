// SPDX-License-Identifier: Apache-2.0
// Open requests with steps that earlier releases have left. The literals are what release 0.8.0 stored with
// `defaults: "0.4"` or "0.6". Release 0.4.0 stored the same without a journal.
#include "nebis/admin.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "support/old_record.hpp"
#include "unit/runtime/call/checkout_fixture.hpp"

namespace nebis::testkit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class OldSteps : public CheckoutFixture {
protected:
    using Journal = std::optional<std::string>;

    void start_with_empty_store() {
        store_ = memory::store({.clock = clock_});
        effects_.clear();
        keys_.clear();
        deploy();
    }

    /// `bankA` has failed, and `bankB` has paid in its place.
    void insert_fallback(const Journal& journal) {
        const std::string run = "034cab96d718304f6a447993560ac806";
        insert_request("steps=bankA,bankB,ship,repeated,parcel\trun=" + run + "\tresume=86380000", journal);
        insert_step("bankA", RecordStatus::fail, "4aaae6a694937658d490165c7ae35a839919676826314e1ca1d34b4c9e92a9d3",
                    "699f2a1282ede5581c183285c2daa3c1", run);
        insert_step("bankB", RecordStatus::success, "d8a623a89cfbe1f79f19a55c6fc5746ce62c5d4b44984460f42f5e8fdbbde9a1",
                    "866186bdf64e9d3e9b51cc481c05d129", run);
    }

    /// The item "1" of `parcel` has finished, and the outcome of `repeated` is unknown.
    void insert_shipment(const Journal& journal) {
        const std::string run = "cb4355b8f589505048babf012e4c05a8";
        insert_request("steps=bankA,bankB,ship,repeated,parcel\trun=" + run + "\tresume=86380000", journal);
        insert_step("parcel", RecordStatus::success, "5493e1855fd32008d95db933c4c29fdf85564a3f7c2b2e0630bcc4cb1e8daed6",
                    "2e9474b8fc63099af338836595dbeb6d", run, "1");
        insert_step("repeated", RecordStatus::unknown,
                    "362b86af60965bf671dddcbc392461396266ed13c919b9cfdedf4a049d271bb8", key_of_repeated_, run);
    }

    /// The database step `debit` has finished, in a request that does not count such steps as effects.
    void insert_debit() {
        const std::string run = "b6ec521c47ed56f317ae5f17cd32cf5a";
        insert_request("steps=bankA,bankB,ship,repeated,parcel,debit\trun=" + run + "\tenforced=86380000\tkeys=run",
                       "nebis-journal-1:1:01:11:045:5:bankA5:bankB4:ship8:repeated6:parcel5:debit0:0:"
                       "41:38:8:d0-00-005:debit0:16:207c4bd0640d83961:0");
        insert_step("debit", RecordStatus::success, "264b85bd071fd28ef3b949a9b122de4d2b4ffff7a258446bb7dd823f2f74478e",
                    "08da0cd2663a2c372b170894570e4f65", run);
    }

    const Program shipment_ = [this](const Execution& request) {
        call("parcel", request, "1");
        return call("repeated", request);
    };
    const std::string key_of_repeated_ = "5ddef61ae0a6712ef01ad2448110dd98";

private:
    void insert_request(const std::string& steps, const Journal& journal) {
        test::OldRecord request{
            .trace_id = "||checkout|k",
            .operation = "checkout",
            .status = RecordStatus::unknown,
            .request_hash = test::recorded_hash(67, "5be262c40ab863f20d301a54e7553244486a52a59742f1f6cdbc859b7e35909d"),
            .request_body =
                "nebis1:5be262c40ab863f2\tmethod=POST\tpath=/orders\t" + steps + (journal ? "\tjournal=0\n" : "\n")};
        if (journal) {
            request.response = {102, {}, *journal};
            request.outcome_ref = "steps:open";
        }
        test::insert(*store_, request);
    }

    void insert_step(const std::string& name, RecordStatus status, const std::string& id, const std::string& key,
                     const std::string& run, const std::string& item = {}) {
        test::OldRecord step{.trace_id = "sha256:" + id,
                             .operation = "checkout." + name,
                             .status = status,
                             .request_body = "nebis1:0000000000000000\tmethod=POST\tpath=/orders\tkey=" + key +
                                             "\tparent=||checkout|k\tparent-run=" + run +
                                             (item.empty() ? "" : "\titem=" + item) + "\n"};
        if (status == RecordStatus::success) step.response = {200, {}, name + item};
        test::insert(*store_, step);
    }
};

TEST_F(OldSteps, a_fallback_does_not_pay_twice) {
    const Journal written =
        "nebis-journal-1:1:01:11:038:5:bankA5:bankB4:ship8:repeated6:parcel0:0:"
        "82:38:8:f0-00-005:bankA0:16:d634d2811f00076738:8:d0-00-005:bankB0:16:d634d2811f0007671:0";
    for (const Journal& journal : {written, Journal()}) {
        SCOPED_TRACE(journal.value_or("no journal"));
        start_with_empty_store();
        insert_fallback(journal);
        EXPECT_EQ(
            run([&](const Execution& request) { return succeeds("bankA", request) ? "" : call("bankB", request); }),
            "stopped");
        EXPECT_THAT(effects_, IsEmpty());
    }
}

TEST_F(OldSteps, a_request_resumes_with_its_items_and_keys) {
    const std::string entries =
        "38:5:bankA5:bankB4:ship8:repeated6:parcel0:0:"
        "87:40:8:d1-00-006:parcel1:116:49decd51a94c973b41:8:s0-00-008:repeated0:16:1b9f16135d34c1a11:0";
    const Journal complete = "nebis-journal-1:1:01:11:0" + entries;
    const Journal incomplete = "nebis-journal-1:1:01:01:0" + entries;  // as after more than 1,000 steps
    for (const Journal& journal : {complete, incomplete, Journal()}) {
        SCOPED_TRACE(journal.value_or("no journal"));
        start_with_empty_store();
        insert_shipment(journal);
        EXPECT_EQ(run(line({"repeated"})), "stopped");
        const auto stored = runtime::find_record(*checkout_.state()->shards.first().store, record().trace_id).value();
        EXPECT_THAT(stored.value().request_body, testing::Not(HasSubstr("\tresume=")))
            << "release 0.4.0 would resume it";
        EXPECT_EQ(run(shipment_), "repeated");
        EXPECT_THAT(effects_, ElementsAre("repeated"));
        EXPECT_THAT(keys_, ElementsAre(key_of_repeated_));
    }
}

TEST_F(OldSteps, a_request_without_a_journal_is_held_once_its_steps_may_have_expired) {
    insert_shipment(std::nullopt);
    clock_.advance(std::chrono::hours(24) - std::chrono::seconds(20));
    for (const char* settings : {"", "record-expire-hours: 48"}) {
        deploy(settings);
        EXPECT_EQ(run(shipment_), to_string(Outcome::outcome_unknown));
    }
    EXPECT_THAT(effects_, IsEmpty());
}

TEST_F(OldSteps, a_request_that_began_without_counting_database_steps_lists_none) {
    more_steps_ = {{.operation = "debit", .is_local = true}};
    deploy();
    insert_debit();
    EXPECT_EQ(run([&](const Execution& request) -> std::string {
                  EXPECT_EQ(call("debit", request), "debit");
                  throw Rejected("sorry");
              }),
              "refused");
    EXPECT_THAT(effects_, IsEmpty());
    EXPECT_THAT(Admin(engine_).list({.standing = true}).value().records, IsEmpty());
}

}  // namespace
}  // namespace nebis::testkit
