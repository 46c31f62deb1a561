// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "log_lines.hpp"
#include "nebis/sqlite.hpp"
#include "support.hpp"
#include "support/eventually.hpp"
#include "support/sqlite_bench.hpp"

#include <gmock/gmock.h>

#include <sstream>
#include <string>
#include <vector>

namespace nebis::testkit {

/// Engines on a SQLite file whose log the test can read.
class LoggedEngine : public test::SqliteTest {
protected:
    /// `settings` are the members of `idempotent`, in YAML flow style.
    Engine engine_with(const std::string& settings = {}, std::shared_ptr<Store> store = nullptr,
                       std::shared_ptr<Gate> gate = local::gate()) {
        Engine::Parts parts;
        parts.store = store ? std::move(store) : store_;
        parts.gate = std::move(gate);
        parts.configuration = "nebis: {idempotent: {local-cache-millis: 0, " + settings + "}}";
        parts.options.use_environment = false;
        parts.log = log_.sink();
        return Engine::make(std::move(parts)).value();
    }
    std::vector<std::string> lines_with(std::string_view words) const {
        std::vector<std::string> lines;
        std::istringstream text(log_.text());
        for (std::string line; std::getline(text, line);)
            if (line.find(words) != std::string::npos) lines.push_back(line);
        return lines;
    }
    /// Waits for the first line with these words.
    std::string line_with(std::string_view words) const {
        if (!test::eventually([&] { return log_.hold(words); }, std::chrono::seconds(10))) return log_.text() + "?";
        return lines_with(words).front();
    }
    Handler in_transaction(Handler::Blocking body) const {
        return Handler::atomic(sqlite::runner(database_),
                               [body = std::move(body)](const Request& request, void*, Execution& execution) {
                                   return body(request, execution);
                               });
    }

    LogLines log_;
};

inline RecordStatus status_in(const Engine& engine, const Operation& operation, const Request& request) {
    return engine.inspect(operation, request).value().value().status;
}

}  // namespace nebis::testkit
