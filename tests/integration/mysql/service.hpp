// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/mysql.hpp"
#include "support/eventually.hpp"
#include "support/record_table.hpp"

#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>

namespace nebis::test {

/// An engine that is configured in YAML, with one operation on a MySQL data source. Each table has its own service.
class MysqlService {
public:
    /// `settings` are further entries of the `idempotent` section, each followed by a comma.
    MysqlService(const std::string& address, const std::string& table, const std::string& settings = {})
        : engine_(make(address, table, settings)), operation_(engine_.operation({.operation = "order"}).value()) {}

    const Engine& engine() const { return engine_; }
    Answer run(const std::string& key, const Handler& handler, const std::string& body = "{}") const {
        return engine_.run(operation_, request_of(key, body), handler);
    }
    Record record(const std::string& key, const std::string& body = "{}") const {
        const auto found = engine_.inspect(operation_, request_of(key, body)).value();
        if (!found) throw std::runtime_error("there is no record for " + key);
        return *found;
    }
    bool settle(const std::string& key, const Resolution& resolution) const {
        return engine_.settle(operation_, request_of(key, "{}"), resolution, "checked by the test").value();
    }
    /// Waits until the log holds this text. Lines are written by another thread.
    bool logs(const std::string& text) const {
        return eventually([&] {
            const std::lock_guard lock(log_->mutex);
            return log_->text.find(text) != std::string::npos;
        });
    }

private:
    struct Log {
        std::mutex mutex;
        std::string text;
    };

    static Request request_of(const std::string& key, const std::string& body) {
        Request request;
        request.headers = {{"Idempotency-Key", key}};
        request.body = body;
        return request;
    }

    Engine make(const std::string& address, const std::string& table, const std::string& settings) const {
        Engine::Parts parts;
        mysql::add_to(parts.drivers);
        parts.configuration =
            "nebis: {idempotent: {" + settings + " service: " + table + ", table-name: " + table +
            ", key-from-header: Idempotency-Key, scope: public, local-cache-millis: 0, budget-millis: 8000, "
            "lock-expire-millis: 30000, lock: {driver: none}, datasources: {primary: {driver: mysql, address: '" +
            address +
            "', database: app, username: nebis, password: app-secret, create-schema: true, "
            "require-durable-commits: false, connect-timeout-millis: 10000, connections: 16}}}}";
        parts.options.use_environment = false;
        parts.log = [log = log_](const std::string& line) {
            const std::lock_guard lock(log->mutex);
            log->text += line + "\n";
        };
        return Engine::make(std::move(parts)).value();
    }

    std::shared_ptr<Log> log_ = std::make_shared<Log>();
    Engine engine_;
    Operation operation_;
};

}  // namespace nebis::test
