// SPDX-License-Identifier: Apache-2.0
// A program for the records of release 0.6.0. It uses what that release added: undo steps, standing effects, and
// keys that are held after a rollback.
//
//   user write|verify CONFIG [a.b=c ...] datasource-name=primary|pg|maria
#include <nebis/admin.hpp>
#include <nebis/mysql.hpp>
#include <nebis/nebis.hpp>
#include <nebis/postgres.hpp>
#include <nebis/sqlite.hpp>
#include <nebis/starter.hpp>

#include <cstdio>
#include <string>
#include <vector>

namespace compat {

int checks = 0, broken = 0;
std::string effects;

void expect(bool holds, const char* what) {
    ++checks;
    if (holds) return;
    ++broken;
    std::printf("broken: %s (effects: %s)\n", what, effects.c_str());
}

std::vector<nebis::RecordView> standing_entries(const nebis::Admin& admin) {
    return admin.list({.operation = "checkoutWithUndo!@travel", .standing = true}).value().records;
}

// Every order fails after its charge. Its name says what becomes of the refund.
auto make_checkout(const nebis::Engine& engine, bool write) {
    const nebis::Policy policy{.operation = "checkoutWithUndo", .key = "#order", .steps = {"fee", "charge", "refund"}};
    const auto pay = [](const std::string& order) { effects += "pay:" + order + " "; };
    const auto pay_back = [write](const std::string& order) {
        effects += "refund:" + order + " ";
        if (write && order == "postponed") throw nebis::NotExecuted("the bank is closed");
        if (order == "refused") throw nebis::Rejected("the account is closed");
    };
    const auto fee = engine.step(policy, {.operation = "fee", .stays = true}, pay);
    const auto charge = engine.step(policy, {.operation = "charge"}, pay);
    const auto refund = engine.step(policy, {.operation = "refund", .undoes = {"charge"}}, pay_back);
    return engine.idempotent(policy, nebis::args("order"), [=](const std::string& order, nebis::Execution& request) {
        fee(request, order);
        charge(request, order);
        if (order != "forgotten" && order != "acknowledged") refund(request, order);
        throw nebis::Rejected("sold out");
    });
}

void check_out(const nebis::Engine& engine, bool write) {
    const auto checkout = make_checkout(engine, write);
    const nebis::Admin admin(engine);
    for (const std::string order : {"acknowledged", "forgotten", "refunded"}) {
        const nebis::Answer answer = checkout.call(order).answer;
        expect(answer.rejected && answer.handler_ran == write, "a failed request has its refusal");
        if (!write || order != "acknowledged") continue;
        const nebis::RecordView entry = standing_entries(admin).at(0);
        const nebis::Action action{
            .record_id = entry.id, .seen_version = entry.record.version, .actor = "operator", .reason = "refunded"};
        expect(admin.acknowledge(action).value().kind == nebis::ActionResult::Kind::done, "an effect is acknowledged");
    }
    expect(checkout.call("postponed").answer.rejected == !write, "a request ends only when its undo has succeeded");
    expect(!checkout.call("refused").answer.rejected, "a refused undo keeps its request open");
    if (!write) expect(effects == "refund:postponed ", "only the failed undo runs again");

    const auto open = admin.list({.operation = "checkoutWithUndo@travel", .unfinished = true}).value().records;
    std::size_t refused_undos = 0;
    for (const nebis::RecordView& request : open)
        refused_undos += admin.show(request.id).value().progress.value().refused_undos.size();
    expect(open.size() == (write ? 2 : 1) && refused_undos == 1, "an operator finds the refused undo");

    const auto entries = standing_entries(admin);
    expect(entries.size() == 1, "only the forgotten refund is listed");
    const nebis::StandingEffects standing = admin.show(entries.at(0).id).value().standing.value();
    expect(standing.count == 1 && standing.effects.at(0).step == "charge", "the charge stands, and the fee stays");
}

template <class Connection>
long call_silent_bank(long, Connection*) {
    throw nebis::OutcomeUnknown("the bank did not answer");
}

template <class Body>
void hold_key(const nebis::Engine& engine, bool write, Body body) {
    const nebis::Policy policy{.operation = "transfer", .key = "#order", .claim = nebis::Claim::inside};
    const auto transfer = engine.idempotent(policy, nebis::args("order"), body);
    if (write) expect(transfer.call(1).answer.handler_ran, "the first transfer runs");
    const nebis::Answer retry = transfer.call(1).answer;
    expect(retry.outcome == nebis::Outcome::outcome_unknown && !retry.handler_ran, "the key is held");
}

void hold_key_in(const std::string& source, const nebis::Engine& engine, bool write) {
    using namespace nebis;
    if (source.ends_with("=pg"))
        hold_key(engine, write, postgres::atomic(postgres::Database::open(engine).value(), &call_silent_bank<pg_conn>));
    else if (source.ends_with("=maria"))
        hold_key(engine, write, mysql::atomic(mysql::Database::open(engine).value(), &call_silent_bank<st_mysql>));
    else
        hold_key(engine, write, sqlite::atomic(sqlite::Database::open(engine).value(), &call_silent_bank<sqlite3>));
}

}  // namespace compat

int main(int argc, char** argv) {
    if (argc < 4) return 2;
    try {
        const nebis::OpenOptions options{.sets = {argv + 3, argv + argc}, .use_environment = false};
        const auto engine = nebis::Engine::open(argv[2], nebis::standard_drivers(), options).value();
        const bool write = std::string(argv[1]) == "write";
        compat::check_out(engine, write);
        compat::hold_key_in(options.sets.back(), engine, write);
    } catch (const std::exception& error) {
        compat::expect(false, error.what());
    }
    std::printf("checks=%d broken=%d\n", compat::checks, compat::broken);
    return compat::broken == 0 ? 0 : 1;
}
