// SPDX-License-Identifier: Apache-2.0
// Sends each request of scenario.hpp once and prints its outcome. Built against release 0.1.0, it wrote records.sql:
//
//   send_requests records.db 1 && sqlite3 records.db .dump >records.sql
#include "scenario.hpp"

#include <iostream>

int main(int argc, char** argv) {
    if (argc != 3) {
        std::cerr << "usage: send_requests DATABASE ID\n";
        return 2;
    }
    const nebis::Engine engine = upgrade::open_engine(argv[1]).value();
    for (const upgrade::Case& one : upgrade::cases())
        std::cout << one.name << ": " << to_string(one.send(engine, {std::stoi(argv[2]), false}, "old").outcome)
                  << '\n';
}
