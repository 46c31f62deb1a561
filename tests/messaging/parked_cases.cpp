// SPDX-License-Identifier: Apache-2.0
// `nebis parked`, and settled messages, for the consumer of every broker.
#include "messaging/fixture.hpp"
#include "nebis/parked.hpp"
#include "nebis/step.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace nebis::test {
namespace {

using messaging::Message;
using testing::ElementsAre;
using testing::HasSubstr;

class ParkedMessages : public BrokerTest {
protected:
    /// Runs the program `nebis`, and returns what it printed.
    std::string cli(const std::string& arguments, int expected_code = 0) const {
        const std::string program = std::filesystem::canonical("/proc/self/exe").replace_filename("nebis");
        const std::string log = folder_.file("output");
        const int code =
            shell("'" + program + "' " + arguments + " --config '" + file_ + "' </dev/null >'" + log + "' 2>&1");
        std::ifstream file(log);
        std::string output{std::istreambuf_iterator<char>(file), {}};
        EXPECT_EQ(code, expected_code) << arguments << '\n' << output;
        return output;
    }
    std::vector<ParkedMessage> listed() const { return list_parked(Admin(engine_), {}).value(); }
    bool lists(std::size_t count) const {
        return eventually([&] { return listed().size() == count; }, std::chrono::seconds(90));
    }
    std::string record_of(const std::string& order) const {
        for (const ParkedMessage& message : listed())
            if (message.detail.find("no answer for " + order) != std::string::npos) return message.record_id;
        throw std::runtime_error(order + " is not parked");
    }
    messaging::MessageHandler ledger() {
        return [this](const Message& message) {
            const std::string order = message.text("/order").value();
            if (broken_) throw OutcomeUnknown("no answer for " + order);
            effects_.add(order);
        };
    }

    std::atomic<bool> broken_ = true;
};

TEST_F(ParkedMessages, a_running_consumer_takes_up_what_is_settled) {
    const Running running(consumer(ledger()));
    publish({points("open"), points("happened"), points("lost"), points("refused")});
    ASSERT_TRUE(lists(4));
    ASSERT_TRUE(backlog_is(0));
    broken_ = false;
    cli("records settle --yes --reason checked --happened " + record_of("happened"));
    cli("records settle --yes --reason checked --did-not-happen " + record_of("lost"));
    cli("records settle --yes --reason checked --refused --status 422 " + record_of("refused"));
    ASSERT_TRUE(lists(1));
    EXPECT_THAT(effects_.all(), ElementsAre("lost"));
    std::vector<Message> left;
    ASSERT_TRUE(eventually([&] { return (left = parked(*running)).size() == 1; }));
    EXPECT_EQ(left[0].header("nebis-record"), record_of("open"));
}

TEST_F(ParkedMessages, a_message_with_steps_resumes_when_its_unknown_step_is_settled) {
    policy_.steps = {"reserve", "charge", "points"};
    const auto step = [&](const char* name) {
        return engine_.step(policy_, {.operation = name}, [this, name = std::string(name)] {
            if (name == "reserve" && broken_.exchange(false)) throw NotExecuted("busy");
            effects_.add(name);
            if (name == "charge") throw OutcomeUnknown("no answer");
        });
    };
    const Running running(consumer(
        [steps = std::vector{step("reserve"), step("charge"), step("points")}](const Message&, Execution& request) {
            for (const auto& one : steps) one(request);
        }));
    publish({points("o1")});
    ASSERT_TRUE(lists(1));
    EXPECT_EQ(listed()[0].reason, "outcome-unknown");
    const RecordView request = Admin(engine_).show(listed()[0].record_id).value();
    cli("records settle --yes --reason checked --happened --body null " +
        request.progress.value().steps.at(1).record_id);
    ASSERT_TRUE(lists(0));
    EXPECT_THAT(effects_.all(), testing::UnorderedElementsAre("reserve", "charge", "points"));
}

TEST_F(ParkedMessages, a_stopped_message_resumes_when_its_difference_is_accepted) {
    policy_.steps = {"charge"};
    const auto charge = engine_.step(policy_, {.operation = "charge"}, [this] { effects_.add("charge"); });
    const Running running(consumer([&](const Message&, Execution& request) {
        if (!broken_.exchange(false)) return;
        charge(request);
        throw NotExecuted("busy");
    }));
    publish({points("o1")});
    ASSERT_TRUE(lists(1));
    EXPECT_EQ(listed()[0].reason, "stopped");
    const std::string record = listed()[0].record_id;
    cli("records accept --yes --reason checked " + record);
    ASSERT_TRUE(lists(0));
    EXPECT_EQ(Admin(engine_).show(record).value().record.status, RecordStatus::success);
    EXPECT_THAT(effects_.all(), ElementsAre("charge"));
}

TEST_F(ParkedMessages, an_operator_lists_resends_and_discards) {
    policy_.key = "#body.order";
    publish({points("o1"), {.body = "{}"}});
    {
        const Running running(consumer(ledger()));
        ASSERT_TRUE(lists(2));
    }
    broken_ = false;
    const std::string record = record_of("o1"), confirmed = " --yes --reason checked";
    EXPECT_THAT(cli("parked list"), HasSubstr(record));
    EXPECT_THAT(cli("parked list -o json --parked-as key-missing"), testing::StartsWith(R"({"total":1,)"));
    EXPECT_THAT(cli("parked discard --all --dry-run"), HasSubstr("would permanently delete 2"));
    EXPECT_THAT(cli("parked discard --all --reason checked", 4), HasSubstr("pass --yes"));
    EXPECT_THAT(cli("parked discard" + confirmed, 2), HasSubstr("--all"));
    EXPECT_THAT(cli("parked discard --group ''" + confirmed, 2), HasSubstr("--group"));
    EXPECT_THAT(cli("parked discard 0123" + confirmed, 1), HasSubstr("no parked message matches"));
    EXPECT_THAT(cli("parked discard --parked-as key-missing --timeout-seconds 0" + confirmed, 6),
                HasSubstr("1 queued"));

    const Running running(consumer(ledger()));
    ASSERT_TRUE(lists(1));
    EXPECT_THAT(cli("parked resend --all --force" + confirmed, 4), HasSubstr("nebis records settle"));
    cli("records purge " + record + confirmed);
    EXPECT_THAT(cli("parked resend " + record + confirmed, 4), HasSubstr("last try: expired"));
    EXPECT_TRUE(effects_.all().empty());
    EXPECT_THAT(cli("parked resend --force " + record + confirmed), HasSubstr("1 finished"));
    EXPECT_THAT(effects_.all(), ElementsAre("o1"));
    EXPECT_TRUE(parked(*running).empty());
    const AuditEntry last = Admin(engine_).audit({.record_id = record}).value().at(0);
    EXPECT_EQ(last.action + " " + last.result, "resend done");
}

}  // namespace
}  // namespace nebis::test
