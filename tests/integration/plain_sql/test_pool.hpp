// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/plain_sql.hpp"
#include "support/servers.hpp"

#include <atomic>
#include <functional>
#include <mutex>

namespace nebis::test {

/// The kinds of server to test, as tools/servers names them.
std::vector<std::string> plain_sql_kinds();
/// The program's one server of that kind, started by the first call.
Server& plain_sql_server(const std::string& kind);
/// The same table through the native driver; in a cluster, on another node.
std::shared_ptr<Store> native_store(const std::string& kind, const std::string& table);

/// A blocking connection without time limits.
class TestConnection {
public:
    /// Without `admin`, the user has only the documented privileges.
    static std::unique_ptr<TestConnection> open(const std::string& kind, bool admin);
    virtual ~TestConnection() = default;
    /// Adds a reply or sets the failure.
    virtual void execute(const SqlStatement& statement, plain_sql::Replies& into) = 0;
    /// Returns all values of the result, separated by spaces. Throws on an error.
    std::string run(const std::string& sql);
};

/// An application's pool, whose session settings are all the opposite of what the store needs.
class TestPool final : public plain_sql::ConnectionSource {
public:
    explicit TestPool(std::string kind) : kind_(std::move(kind)) {}
    Result<std::unique_ptr<plain_sql::Connection>> borrow(plain_sql::Purpose purpose, Deadline deadline) override;
    /// Runs a statement on the connection that the next borrower gets.
    std::string run(const std::string& sql);

    /// Called before each statement. If it returns false, the statement runs but its reply is lost.
    std::function<bool(const std::string& sql)> before;
    /// If it returns true, the statement and the later ones go to a new session, as with a driver that changes servers.
    std::function<bool(const std::string& sql)> moves_before;
    /// May change a statement, to imitate another server.
    std::function<std::string(std::string sql)> rewrite;
    std::atomic<int> discarded{0};

private:
    class Loan;
    std::unique_ptr<TestConnection> take();
    void give_back(std::unique_ptr<TestConnection> connection);

    const std::string kind_;
    std::mutex mutex_;  ///< guards `idle_`
    std::vector<std::unique_ptr<TestConnection>> idle_;
};

}  // namespace nebis::test
