// SPDX-License-Identifier: Apache-2.0
// One client in the server's process keeps 64 confirmable requests in flight.
#include "nebis/coap.hpp"

#include "frame.hpp"
#include "nebis/starter.hpp"

#include <arpa/inet.h>
#include <unistd.h>

#include <array>
#include <thread>

namespace nebis::bench {
namespace {

/// A confirmable POST /points with a JSON payload and the key in option 65001.
std::string datagram(std::uint16_t id) {
    const std::string key = new_key();
    const auto byte = [](std::size_t value) { return static_cast<char>(value); };
    constexpr std::size_t delta = 65001 - COAP_OPTION_CONTENT_FORMAT - 269;
    std::string out{0x42, 0x02, byte(id >> 8U), byte(id), byte(id >> 8U), byte(id)};
    out += "\xB6points\x11\x32";
    out += {byte(0xED), byte(delta >> 8U), byte(delta), byte(key.size() - 13)};
    return out + key + '\xFF' + body_for(key);
}

double request_rate(coap::Server& server, std::size_t count) {
    constexpr std::size_t in_flight = 64;
    const int device = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const sockaddr_in address{AF_INET, htons(server.port()), {htonl(INADDR_LOOPBACK)}, {}};
    const timeval patience{30, 0};
    setsockopt(device, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    bool ok = connect(device, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    const std::jthread serving([&server] { server.run(); });
    const auto start = std::chrono::steady_clock::now();
    for (std::size_t sent = 0, done = 0; ok && done < count; ++done) {
        for (; sent < std::min(count, done + in_flight); ++sent) {
            const std::string request = datagram(static_cast<std::uint16_t>(sent));
            send(device, request.data(), request.size(), 0);
        }
        std::array<unsigned char, 256> response{};
        ok = recv(device, response.data(), response.size(), 0) > 1 && response[1] == COAP_RESPONSE_CODE_CHANGED;
    }
    const double rate = per_second(count, start);
    close(device);
    server.stop();
    if (!ok) throw std::runtime_error("a request did not get 2.04");
    return rate;
}

coap::ServerOptions server_options() { return {.listen = "127.0.0.1:0", .separate_after = std::chrono::minutes(1)}; }

/// A resource of libcoap itself, in the same loop.
double plain_resource(std::size_t count) {
    const std::string in_memory = "nebis: {idempotent: {datasources: {primary: {driver: memory}}}}";
    const auto quiet = [](const std::string&) {};
    coap::Server server(Engine::make({.drivers = standard_drivers(), .configuration = in_memory, .log = quiet}).value(),
                        server_options());
    coap_resource_t* resource = coap_resource_init(coap_make_str_const("points"), 0);
    coap_register_request_handler(resource, COAP_REQUEST_POST,
                                  [](auto*, auto*, const auto*, const auto*, coap_pdu_t* response) {
                                      coap_pdu_set_code(response, COAP_RESPONSE_CODE_CHANGED);
                                  });
    coap_add_resource(server.context(), resource);
    return request_rate(server, count);
}

double protected_resource(const Engine& engine, std::size_t count) {
    coap::Server server(engine, server_options());
    server.post("/points", {.key = coap::key_option()}, [](const Request&) { return coap::Reply{}; });
    return request_rate(server, count);
}

}  // namespace
}  // namespace nebis::bench

int main(int argc, char** argv) {
    using namespace nebis::bench;
    return measure(argc, argv, {"CoAP", {}, plain_resource, protected_resource});
}
