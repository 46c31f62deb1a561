// SPDX-License-Identifier: Apache-2.0
#include <nebis/http.hpp>
#include <nebis/nebis.hpp>

#include <atomic>
#include <string>

int main() {
    std::atomic<int> orders = 0;  // handlers run on several threads
    auto engine = nebis::Engine::open("nebis.yaml").value();

    nebis::http::Server web(engine);  // listens on 127.0.0.1:8080
    web.post("/orders", {.operation = "createOrder", .key = nebis::header("Idempotency-Key")},
             [&orders](const nebis::Request& request) {
                 const auto item = request.text("/item");
                 if (!item) throw nebis::Rejected("an order needs an item");
                 return nebis::http::Reply{201, "order " + std::to_string(++orders) + ": " + *item};
             });
    web.run();  // until SIGINT or SIGTERM
}
