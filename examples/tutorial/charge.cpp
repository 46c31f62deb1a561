// SPDX-License-Identifier: Apache-2.0
#include <nebis/nebis.hpp>

#include <iostream>
#include <string>

std::string charge(long order, long cents) {
    std::cout << "charging " << cents << " cents\n";
    return "receipt for order " + std::to_string(order);
}

int main() {
    auto engine = nebis::Engine::open("nebis.yaml").value();  // written by `nebis init cpp`
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order", "cents"), &charge);

    std::cout << pay(7, 990) << '\n';  // runs charge() and stores the result
    std::cout << pay(7, 990) << '\n';  // returns the stored result
}
