// SPDX-License-Identifier: Apache-2.0
#include "bulk.hpp"

#include "nebis/bulk.hpp"
#include "nebis/configuration.hpp"
#include "nebis/postgres.hpp"
#include "nebis/sqlite.hpp"
#include "runtime/backend/parallel.hpp"
#include "support/servers.hpp"

#include <stdexcept>

namespace nebis::bench {
namespace {

constexpr Limits bulk_seconds{.guarded = true, .aim = 30};

class PaidResolver final : public OutcomeResolver {
public:
    Resolution resolve(const Record&, Deadline) override {
        return {Resolution::Kind::happened, {201, {}, "paid", false}};
    }
};

void time_actions(Context& context, const std::string& driver, const std::vector<std::string>& source) {
    Drivers drivers;
    sqlite::add_to(drivers);
    postgres::add_to(drivers);
    OpenOptions options;
    options.use_environment = false;
    options.sets = {"lock.driver=none", "scheduler-enabled=false", "operations.pay.business-fields.order=#body.order",
                    "datasources.primary.create-schema=true", "datasources.primary.driver=" + driver};
    for (const std::string& setting : source) options.sets.push_back("datasources.primary." + setting);
    const auto configuration = Configuration::load({}, drivers, options).value();
    const auto quiet = [](const std::string&) {};
    const Engine service = Engine::make({.drivers = drivers, .options = options, .log = quiet}).value();
    const Operation pay = service
                              .operation({.operation = "pay",
                                          .key = header("Idempotency-Key"),
                                          .on_unknown = OnUnknown::ask,
                                          .outcome_resolver = std::make_shared<PaidResolver>()})
                              .value();
    const Admin tool = Admin::open(configuration, drivers, quiet).value();

    const std::size_t count = context.count(10'000);
    const Handler times_out([](const Request&, Execution&) -> Response { throw std::runtime_error("timeout"); });
    const Handler fails([](const Request&, Execution&) { return Response{500, {}, "error", false}; });
    const auto send = [&](const std::string& prefix, const Handler& handler) {
        runtime::for_each_in_parallel(count, 64, [&](std::size_t i) {
            const std::string number = std::to_string(i);
            (void)service.run(pay,
                              {.body = R"({"order": "SO-)" + number + "\"}",
                               .headers = {{"Idempotency-Key", prefix + number}},
                               .principal = "shop"},
                              handler);
        });
    };
    const auto measure = [&](const bulk::Request& request) {
        const std::string name = driver + "-bulk-" + std::string(bulk::to_string(request.verb));
        const auto start = Clock::now();
        const auto summary = bulk::apply(tool, bulk::plan(tool, request).value(), {"bench", "bench", name}).value();
        if (summary.done != count) give_up(name + ": " + bulk::to_json(summary, 3));
        context.at_most(name, seconds_since(start), bulk_seconds);
    };
    std::string csv = "order;charge\r\n";
    for (std::size_t i = 0; i < count; ++i) csv += "SO-" + std::to_string(i) + ";ch_" + std::to_string(i) + "\r\n";

    send("lost-", times_out);
    measure({.file = bulk::File{csv},
             .outcome = bulk::Outcome::happened,
             .response = {"201", R"({"charge": "{{charge}}"})"}});
    send("failed-", fails);
    measure({.verb = bulk::Verb::purge, .filter = RecordFilter{.response_status = "5xx"}});
    send("asked-", times_out);
    measure({.verb = bulk::Verb::ask, .filter = RecordFilter{}});
}

}  // namespace

void bulk_actions(Context& context) {
    const Folder folder = context.folder();
    time_actions(context, "sqlite", {"path=" + folder.file("bulk.db")});
    const test::Server server("postgres", false);
    time_actions(context, "postgres", {"address=" + server.address(), "username=app", "database=postgres"});
}

}  // namespace nebis::bench
