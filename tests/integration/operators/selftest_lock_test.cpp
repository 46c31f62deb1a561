// SPDX-License-Identifier: Apache-2.0
#include "apps/nebis/selftest_cases.hpp"
#include "nebis/sqlite.hpp"
#include "support/etcd_server.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <map>
#include <mutex>
#include <string>

// The checks of `nebis selftest` with a lock that is released late, and with transactions that fail.
namespace {

using namespace nebis;
using app::Finding;

/// After a release, the next attempt to acquire the name still finds it held, as if the release were on its way.
class LateRelease final : public Lock {
public:
    explicit LateRelease(std::shared_ptr<Lock> inner) : inner_(std::move(inner)) {}

    std::string_view name() const noexcept override { return inner_->name(); }
    Result<std::int64_t> acquire(std::string_view name, const Owner& owner, std::int64_t lease_millis,
                                 Deadline deadline) override {
        {
            const std::lock_guard guard(mutex_);
            if (std::exchange(releasing_[std::string(name)], false)) return std::int64_t{1};
        }
        return inner_->acquire(name, owner, lease_millis, deadline);
    }
    Result<bool> renew(std::string_view name, const Owner& owner, std::int64_t lease_millis,
                       Deadline deadline) override {
        return inner_->renew(name, owner, lease_millis, deadline);
    }
    Result<bool> release(std::string_view name, const Owner& owner, Deadline deadline) override {
        {
            const std::lock_guard guard(mutex_);
            releasing_[std::string(name)] = true;
        }
        return inner_->release(name, owner, deadline);
    }

private:
    const std::shared_ptr<Lock> inner_;
    std::mutex mutex_;
    std::map<std::string, bool> releasing_;
};

class SelftestChecks : public testing::Test {
protected:
    /// The failed checks, each as "operation, situation: why".
    std::vector<std::string> failures(const std::shared_ptr<Lock>& lock, const sqlite::Database& transactions) const {
        app::Stage stage;
        stage.open = [&] {
            Engine::Parts parts;
            parts.store = sqlite::store(records);
            if (lock) parts.gate = compose(lock);
            parts.configuration = "nebis: {idempotent: {local-cache-millis: 0, budget-millis: 4000}}";
            parts.options.use_environment = false;
            parts.log = [](const std::string&) {};
            return Engine::make(std::move(parts));
        };
        stage.runner = [&](const Engine&) { return sqlite::runner(transactions); };
        const auto findings = app::play_typical(stage).value();
        EXPECT_EQ(findings.size(), 40U);
        std::vector<std::string> failed;
        for (const Finding& one : findings)
            if (one.verdict != Finding::Verdict::passed)
                failed.push_back(one.operation + ", " + one.situation + ": " + one.why);
        return failed;
    }

    test::TemporaryFolder folder;
    sqlite::Database records{sqlite::Options{.path = folder.file("records.db"), .create_schema = true}};
};

TEST_F(SelftestChecks, pass_when_etcd_releases_each_lock_late) {
    const test::EtcdServer server;
    const auto lock = std::make_shared<LateRelease>(etcd::lock(server.options()).value());
    EXPECT_THAT(failures(lock, records), testing::IsEmpty());
}

TEST_F(SelftestChecks, only_the_atomic_checks_fail_when_no_transaction_can_start) {
    const sqlite::Database broken(sqlite::Options{.path = records.path(), .vfs = "no-such-vfs"});
    EXPECT_THAT(failures(nullptr, broken),
                testing::AllOf(testing::SizeIs(10), testing::Each(testing::StartsWith("atomic"))));
}

}  // namespace
