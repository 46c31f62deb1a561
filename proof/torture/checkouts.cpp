// SPDX-License-Identifier: Apache-2.0
#include "checkouts.hpp"

#include "base/failpoint.hpp"
#include "json.hpp"
#include "nebis/step.hpp"
#include "payments.hpp"

namespace nebis::torture {

void take_checkouts(http::Server& web, const Engine& engine, const shop::Endpoint& bank_address) {
    const auto bank = std::make_shared<shop::Bank>(bank_address, [] { base::failpoint("before-payment"); });
    // The retention outlasts every restart, because only an operator could finish an older request.
    const Policy policy{.operation = "checkout",
                        .key = header("Idempotency-Key"),
                        .retention = std::chrono::minutes(10),
                        .steps = {"deposit", "balance"}};
    const auto pay = [bank](Request payment, const std::string& note, Execution& execution) {
        auto body = shop::json_body(payment);
        body["note"] = note;
        payment.body = boost::json::serialize(body);
        (void)bank->pay(payment, execution);
    };
    // The note differs in each attempt, which would stop a retry.
    const auto order = [](const Request& payment, const std::string&) {
        return shop::text_member(shop::json_body(payment), "note");
    };
    const auto deposit =
        engine.step(policy, {.operation = "deposit", .on_unknown = OnUnknown::ask, .outcome_resolver = bank}, pay)
            .comparing(order);
    const auto balance =
        engine.step(policy, {.operation = "balance", .on_unknown = OnUnknown::ask, .outcome_resolver = bank}, pay)
            .comparing(order);
    web.post("/checkouts", policy, [deposit, balance](const Request& request, Execution& execution) {
        const std::string note = shop::text_member(shop::json_body(request), "note");
        const std::string token = std::to_string(execution.fencing_token());
        deposit(execution, request, note + " deposit " + token);
        base::failpoint("in-handler");
        balance(execution, request, note + " balance " + token);
        return shop::json_reply(201, {{"note", note}, {"attempt", token}});
    });
}

}  // namespace nebis::torture
