// SPDX-License-Identifier: Apache-2.0
// server SEPARATE-AFTER-MILLIS [SETTING=VALUE]...: the server that coap_test.py calls. Prints its UDP, DTLS and TCP
// port.
#include "../../support/effect_file.hpp"
#include "nebis/coap.hpp"
#include "nebis/sqlite.hpp"

#include <arpa/inet.h>

#include <csignal>
#include <iostream>

namespace {

using nebis::Request;
using nebis::coap::Reply;

std::atomic<nebis::coap::Server*> running{nullptr};

/// The value of a query parameter; empty if there is none.
std::string query(const Request& request, const std::string& name) {
    const std::string text = '&' + request.query;
    const auto at = text.find('&' + name + '=');
    if (at == std::string::npos) return {};
    const std::string rest = text.substr(at + name.size() + 2);
    return rest.substr(0, rest.find('&'));
}

int number(const Request& request, const std::string& name, int otherwise) {
    return query(request, name).empty() ? otherwise : std::stoi(query(request, name));
}

Reply act(const Request& request, nebis::Execution& execution) {
    const std::string run = nebis::test::take_effect(execution);
    if (!query(request, "hold").empty()) nebis::test::wait_for_release(execution);
    nebis::test::throw_named(query(request, "throw"));
    return {number(request, "code", 201),
            run + ' ' + request.body,
            COAP_MEDIATYPE_TEXT_PLAIN,
            {{COAP_OPTION_LOCATION_PATH, "runs"}, {COAP_OPTION_LOCATION_PATH, run}}};
}

Reply act_atomically(const Request& request, sqlite3* transaction) {
    sqlite3_exec(transaction, "CREATE TABLE IF NOT EXISTS acts (n); INSERT INTO acts VALUES (1)", nullptr, nullptr,
                 nullptr);
    nebis::test::throw_named(query(request, "throw"));
    return {number(request, "code", 204), std::to_string(sqlite3_last_insert_rowid(transaction))};
}

std::string add_endpoint(coap_context_t* context, coap_proto_t protocol) {
    coap_address_t address;
    coap_address_init(&address);
    address.size = sizeof address.addr.sin;
    address.addr.sin.sin_family = AF_INET;
    address.addr.sin.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const std::string text = coap_endpoint_str(coap_new_endpoint(context, &address, protocol));
    return std::to_string(std::stoi(text.substr(text.find(':') + 1)));
}

}  // namespace

int main(int argc, char** argv) try {
    const std::vector<std::string> words(argv + 1, argv + argc);
    const auto engine = nebis::Engine::open("nebis.yaml", {.sets = {words.begin() + 1, words.end()}}).value();
    nebis::coap::Server server(engine, {.listen = "127.0.0.1:0",
                                        .separate_after = std::chrono::milliseconds(std::stoi(words.at(0))),
                                        .max_pending = 8,
                                        .max_upload_bytes = 40'000});
    const nebis::KeyRule key = nebis::coap::key_option();
    const auto operation = server.post(
        "/act", {.operation = "act", .key = key, .max_request_bytes = 20'000, .max_response_bytes = 10'000}, act);
    server.resource(COAP_REQUEST_PUT, "act", {.key = key}, act);
    server.post("/by/query", {.key = "#query['id']"}, act);
    server.post("/by/payload", {.key = "#request.id"}, act);
    try {
        server.post("/keyless", {}, act);
    } catch (const nebis::IdempotentException& refusal) {
        server.post("/keyless-refusal", {.key = key}, [text = std::string(refusal.what())](const Request&) {
            return Reply{205, text};
        });
    }
    server.post("/atomic", {.key = key},
                nebis::sqlite::atomic(nebis::sqlite::Database::open(engine).value(), &act_atomically));
    server.post("/settle", {.key = "#query['id']"}, [&](const Request& request) {
        const Request unknown{.headers = {{"Idempotency-Key", query(request, "id")}}};
        const nebis::Response response{
            number(request, "status", 0), {}, request.body, query(request, "status").empty()};
        const bool settled =
            engine.settle(operation, unknown, {nebis::Resolution::Kind::happened, response}, "test").value();
        return Reply{settled ? 204 : 404};
    });

    const std::string secret = "secret";
    coap_context_set_psk(server.context(), "", reinterpret_cast<const std::uint8_t*>(secret.data()), secret.size());
    running = &server;
    (void)std::signal(SIGTERM, [](int) { running.load()->stop(); });
    std::cout << server.port() << ' ' << add_endpoint(server.context(), COAP_PROTO_DTLS) << ' '
              << add_endpoint(server.context(), COAP_PROTO_TCP) << std::endl;
    server.run();
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
