// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/bulk.hpp"
#include "nebis/starter.hpp"

#include <gtest/gtest.h>

#include <set>

namespace nebis::bulk {

class BulkTest : public ::testing::Test {
protected:
    BulkTest() : engine_(open_engine()) {}

    static Engine open_engine() {
        OpenOptions options;
        options.sets = {"datasources.primary.driver=memory", "scheduler-enabled=false",
                        "operations.pay.business-fields.order=#body.order",
                        "operations.pay.business-fields.amount=#body.amount",
                        "operations.pay.business-fields.customer=#body.customer"};
        return Engine::make({.drivers = standard_drivers(), .options = options, .log = [](const std::string&) {}})
            .value();
    }
    /// A status of 0 leaves the outcome unknown.
    Answer pay(const std::string& order, int status = 201, const std::string& caller = "alice",
               const std::string& members = "") {
        const std::string key = "key-" + std::to_string(std::hash<std::string>()(order));
        return engine_.run(operation_,
                           {.body = "{\"order\":" + nebis::to_json(order) + members + "}",
                            .headers = {{"Idempotency-Key", key}},
                            .principal = caller},
                           Handler([status](const nebis::Request&, Execution&) {
                               if (status == 0) throw std::runtime_error("timeout");
                               return Response{status, {}, "ran", false};
                           }));
    }
    void lose(const std::vector<std::string>& orders) {
        for (const std::string& order : orders) pay(order, 0);
    }
    static Request paid(std::string csv, std::optional<std::string> body = {}) {
        return {.file = File{std::move(csv)}, .outcome = Outcome::happened, .response = {"201", std::move(body)}};
    }
    /// Asks to free records, with a file that covers all time up to now and whose payments are booked at once.
    static Request freeing(File file) {
        constexpr StoreMillis year_3000 = 32'503'680'000'000;
        return {.filter = RecordFilter{.from = 1, .to = year_3000},
                .file = std::move(file),
                .free_unmentioned = true,
                .booking_delay = std::chrono::milliseconds(0)};
    }
    /// "SETTLED | DOUBTFUL:CODE | FREED", each sorted, or the error.
    std::string groups(const Request& request) {
        const auto planned = plan(admin_, request);
        if (!planned) return planned.error().text();
        std::multiset<std::string> settled, doubtful, freed;
        for (const Row& row : planned->rows)
            if (row.state == Row::State::ready) settled.insert(row.value);
        for (const Row& row : planned->doubtful) doubtful.insert(row.value + ":" + row.code);
        for (const Row& row : planned->unmentioned) freed.insert(row.value);
        std::string text;
        for (const auto* group : {&settled, &doubtful, &freed}) {
            for (const std::string& value : *group) text += value + " ";
            if (group != &freed) text += "| ";
        }
        return text.substr(0, text.size() - 1);
    }
    /// "LINE:CODE" for each row, or the error.
    std::string codes(const Request& request) {
        const auto planned = plan(admin_, request);
        if (!planned) return planned.error().text();
        std::string text;
        for (const Row& row : planned->rows)
            text += (text.empty() ? "" : " ") + std::to_string(row.line) + ":" + row.code;
        return text;
    }
    Summary perform(const Plan& planned, const Control& control = {}) {
        return bulk::apply(admin_, planned, {"operator", "test", "incident"}, control).value();
    }
    Summary perform(const Request& request) { return perform(plan(admin_, request).value()); }

    Engine engine_;
    Operation operation_ = engine_.operation({.operation = "pay", .key = header("Idempotency-Key")}).value();
    Admin admin_{engine_};
};

}  // namespace nebis::bulk
