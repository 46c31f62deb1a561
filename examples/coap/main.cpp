// SPDX-License-Identifier: Apache-2.0
// A CoAP service that books a meter's reading once, however often the meter sends it.
#include <nebis/coap.hpp>
#include <nebis/nebis.hpp>

#include <atomic>
#include <csignal>
#include <iostream>
#include <string>

namespace {
std::atomic<nebis::coap::Server*> running{nullptr};
}

int main(int argc, char** argv) try {
    const std::string address = argc > 1 ? argv[1] : "127.0.0.1:5683";
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    std::atomic<int> readings{0};

    // [server]
    nebis::coap::Server server(engine, {.listen = address});
    server.post("/readings", {.key = nebis::coap::key_option()}, [&](const nebis::Request& request) {
        return nebis::coap::Reply{201, "reading " + std::to_string(++readings) + ": " + request.body};
    });
    // [/server]

    running = &server;
    for (const int signal : {SIGINT, SIGTERM}) (void)std::signal(signal, [](int) { running.load()->stop(); });
    std::cout << "listening on port " << server.port() << std::endl;
    server.run();
    for (const int signal : {SIGINT, SIGTERM}) (void)std::signal(signal, SIG_DFL);
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
