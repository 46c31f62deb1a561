// SPDX-License-Identifier: Apache-2.0
// One table of cases through both deciders: the C++ Processor and the C API's deliveries.
#include "messaging/without_broker.hpp"
#include "nebis/step.hpp"
#include "program.hpp"

namespace nebis::test::c {
namespace {

/// What happens in a run of the handler.
enum class Ends : std::uint8_t { done, not_executed, rejected, unknown };

struct ParkingCase {
    const char* name;
    bool has_steps;
    std::vector<Ends> runs;  ///< of the handler, or of its second step; the last one repeats
    std::string end;         ///< "acknowledged", or the reason for parking
    std::size_t expected_runs;
    std::vector<std::string> bodies = {"{}"};  ///< of the messages with one key; `end` is about the last
    std::string key = "k";
};

void PrintTo(const ParkingCase& one, std::ostream* out) { *out << one.name; }

constexpr std::uint32_t parking_attempts = 3;
constexpr int most_deliveries = 10;

class Parking : public testing::TestWithParam<ParkingCase> {
protected:
    Ends next_run() { return GetParam().runs[std::min(runs_++, GetParam().runs.size() - 1)]; }

    /// `deliver` returns the end, or nothing if the message comes again.
    void expect_end(const std::function<std::string(const std::string& body, int delivery)>& deliver) const {
        std::string end;
        for (const std::string& body : GetParam().bodies) {
            end.clear();
            for (int delivery = 0; delivery < most_deliveries && end.empty(); ++delivery) end = deliver(body, delivery);
        }
        EXPECT_EQ(end, GetParam().end);
        EXPECT_EQ(runs_, GetParam().expected_runs);
        EXPECT_EQ(first_steps_, GetParam().has_steps ? 1 : 0);
    }

    nebis_certainty run_in_c(const Call& call, nebis_operation* first, nebis_operation* second) {
        constexpr nebis_certainty certainties[] = {NEBIS_DONE, NEBIS_NOT_EXECUTED, NEBIS_REJECTED, NEBIS_UNKNOWN};
        if (first == nullptr) return certainties[static_cast<int>(next_run())];
        nebis_request request = request_for({});
        request.parent = call.get();
        if (const Call step = begin(first, request); runs(step)) {
            ++first_steps_;
            finish(step, result(""));
        }
        const Call step = begin(second, request);
        if (!runs(step)) return answer(step).outcome == NEBIS_OUTCOME_REPLAYED ? NEBIS_DONE : NEBIS_UNLISTED;
        const nebis_certainty certainty = certainties[static_cast<int>(next_run())];
        finish(step, result("", certainty));
        return certainty;
    }

    std::size_t runs_ = 0;
    int first_steps_ = 0;
};

TEST_P(Parking, by_the_processor) {
    const TemporaryFolder folder;
    const Engine engine = sqlite_engine(folder).value();
    Policy policy{.operation = "pay"};
    const auto run = [this] {
        const Ends what = next_run();
        if (what == Ends::not_executed) throw NotExecuted("busy");
        if (what == Ends::rejected) throw Rejected("no cover");
        if (what == Ends::unknown) throw OutcomeUnknown("no reply");
    };
    std::function<void(const messaging::Message&, Execution&)> handler = [&](const auto&, Execution&) { run(); };
    if (GetParam().has_steps) {
        policy.steps = {"first", "second"};
        handler = [first = engine.step(policy, {.operation = "first"}, [this] { ++first_steps_; }),
                   second = engine.step(policy, {.operation = "second"}, run)](const auto&, Execution& parent) {
            first(parent);
            second(parent);
        };
    }
    const auto processor =
        messaging::Processor::make(engine, "group", policy, handler, {.max_attempts = parking_attempts}).value();
    std::uint32_t failures = 0;
    expect_end([&](const std::string& body, int delivery) {
        const messaging::Message message{.id = GetParam().key, .body = body, .redelivered = delivery > 0};
        const messaging::Try attempt{.message = &message, .failures = failures};
        const messaging::Decision decision = processor.process(std::span(&attempt, 1)).front();
        failures += decision.failure ? 1 : 0;
        if (decision.action == messaging::Action::acknowledge) return std::string("acknowledged");
        return std::string(decision.action == messaging::Action::dead_letter ? decision.reason : "");
    });
}

TEST_P(Parking, by_the_c_api) {
    const Program program("brokers: {rabbitmq: {retry: {max-attempts: " + std::to_string(parking_attempts) + "}}}");
    nebis_operation* const operation = GetParam().has_steps ? program.add({"steps=first,second"}) : program.add();
    nebis_operation *first = nullptr, *second = nullptr;
    if (GetParam().has_steps) {
        const char* const settings[] = {"step-of=pay", nullptr};
        must(nebis_register(program.get(), "pay.first", settings, &first));
        must(nebis_register(program.get(), "pay.second", settings, &second));
    }
    nebis_consumer* consumer = nullptr;
    must(nebis_register_consumer(operation, NEBIS_RABBITMQ, "group", "parked", NEBIS_PARK_UNKNOWN, &consumer));
    expect_end([&](const std::string& body, int delivery) {
        nebis_message message{};
        message.size = sizeof message;
        message.broker = NEBIS_RABBITMQ;
        message.flags = delivery > 0 ? NEBIS_REDELIVERED : 0;
        nebis_request request = request_for(GetParam().key, body);
        request.message = &message;
        nebis_delivery* admitted = nullptr;
        must(nebis_admit(consumer, &request, &admitted));
        const std::unique_ptr<nebis_delivery, void (*)(nebis_delivery*)> owned(admitted, nebis_free_delivery);
        if (nebis_get_decision(admitted)->action == NEBIS_RUN) {
            const Call call = begin(operation, request);
            if (runs(call)) {
                const nebis_certainty certainty = run_in_c(call, first, second);
                finish(call, result("", certainty));
                must(nebis_report(admitted, certainty == NEBIS_DONE ? NEBIS_HANDLED : NEBIS_HANDLER_FAILED, {}, {}));
            } else {
                const nebis_bytes problem = answer(call).problem;
                must(nebis_report(admitted, problem.size == 0 ? NEBIS_HANDLED_BEFORE : NEBIS_NOT_HANDLED, problem, {}));
            }
        }
        const nebis_decision& decision = *nebis_get_decision(admitted);
        if (decision.action == NEBIS_ACKNOWLEDGE) return std::string("acknowledged");
        return decision.action == NEBIS_PARK ? text(decision.headers->value) : "";
    });
}

INSTANTIATE_TEST_SUITE_P(
    Cases, Parking,
    testing::Values(ParkingCase{"a duplicate", false, {Ends::done}, "acknowledged", 1, {"{}", "{}"}},
                    ParkingCase{"a failure that passes", false, {Ends::not_executed, Ends::done}, "acknowledged", 2},
                    ParkingCase{"a failure that stays", false, {Ends::not_executed}, "poison", 3},
                    ParkingCase{"a refusal", false, {Ends::rejected}, "rejected", 1},
                    ParkingCase{"an unknown outcome", false, {Ends::unknown}, "outcome-unknown", 1},
                    ParkingCase{"another body", false, {Ends::done}, "mismatch", 1, {"{}", R"({"a":1})"}},
                    ParkingCase{"no key", false, {Ends::done}, "key-missing", 0, {"{}"}, ""},
                    ParkingCase{"a step that fails once", true, {Ends::not_executed, Ends::done}, "acknowledged", 2},
                    ParkingCase{"a step that keeps failing", true, {Ends::not_executed}, "poison", 3},
                    ParkingCase{"a step that refuses", true, {Ends::rejected}, "rejected", 1},
                    ParkingCase{"an unknown step", true, {Ends::unknown}, "outcome-unknown", 1}));

}  // namespace
}  // namespace nebis::test::c
