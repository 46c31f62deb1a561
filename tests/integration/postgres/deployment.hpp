// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "../migrate/program.hpp"
#include "atomic_bench.hpp"
#include "nebis/nebis.hpp"
#include "support/order_request.hpp"
#include "support/temporary_folder.hpp"

#include <fstream>
#include <string>
#include <vector>

namespace nebis::test {

/// A configuration file for one record table, from which engines and the program `nebis` are started.
class Deployment {
public:
    /// `source`: the data source's keys beside driver, address and password, beginning with `username`.
    /// `settings`: more keys, each with a leading comma.
    Deployment(const std::string& address, const std::string& table, const std::string& source,
               const std::string& settings = {}) {
        const auto start = source.find(' ') + 1;
        const std::string role = source.substr(start, source.find(',') - start);
        std::ofstream(file()) << "nebis: {idempotent: {table-name: " << table
                              << ", scope: public, local-cache-millis: 0, lock: {driver: none}" << settings
                              << ", datasources: {primary: {driver: postgres, connect-timeout-millis: 10000, address: '"
                              << address << "', password: " << role << "-secret, " << source << "}}}}\n";
    }

    Result<Engine> start() const {
        Drivers drivers;
        postgres::add_to(drivers);
        OpenOptions options;
        options.use_environment = false;
        return Engine::open(file(), drivers, options);
    }

    Ended command(std::vector<std::string> words) const {
        words.insert(words.end(), {"--config", file()});
        return Program(folder_.path(), std::move(words)).wait();
    }

private:
    std::string file() const { return folder_.file("nebis.yaml"); }

    TemporaryFolder folder_;
};

inline Answer send_order(const Engine& engine, const std::string& key, const Handler& handler) {
    Policy policy{.operation = handler.runner() ? "order" : "plainOrder", .key = header("Idempotency-Key")};
    if (handler.runner()) policy.mode = Mode::atomic;
    const Operation order = engine.operation(policy).value();
    return engine.run(order, order_request(key), handler);
}

inline Response created() { return Response{201, {}, "made", false}; }

/// The error's text, or "ok".
template <class T>
std::string error_text(const Result<T>& result) {
    return result ? "ok" : result.error().text();
}

}  // namespace nebis::test
