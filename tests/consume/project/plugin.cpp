// A shared object that contains Nebis. plugin_host loads it.
#include "nebis/http.hpp"
#include "nebis/nebis.hpp"

#include <fstream>
#include <string>

/// Makes the same call twice, and returns how often the handler ran.
extern "C" int charges_for_two_calls() {
    std::ofstream("plugin.yaml") << "nebis: {idempotent: {enabled: true}}\n";
    auto engine = nebis::Engine::open("plugin.yaml").value();
    nebis::http::Server web(engine, {.listen = "127.0.0.1:0"});
    web.start().value();

    int charges = 0;
    auto pay = engine.idempotent({.operation = "payInPlugin", .key = "#order"}, nebis::args("order"),
                                 [&charges](const std::string& /*order*/) { return ++charges; });
    (void)pay("order-7");
    (void)pay("order-7");
    web.stop();
    return charges;
}
