// SPDX-License-Identifier: Apache-2.0
#include "support/sqlite_bench.hpp"

#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <string>

namespace {

using namespace nebis;
using namespace nebis::test;

/// No file of this process may grow beyond what `path` has now.
class FullDisk {
public:
    explicit FullDisk(const std::string& path) : old_signal_(std::signal(SIGXFSZ, SIG_IGN)) {
        ::getrlimit(RLIMIT_FSIZE, &old_);
        rlimit now = old_;
        now.rlim_cur = std::filesystem::file_size(path);
        ::setrlimit(RLIMIT_FSIZE, &now);
    }
    ~FullDisk() {
        ::setrlimit(RLIMIT_FSIZE, &old_);
        std::signal(SIGXFSZ, old_signal_);
    }
    FullDisk(const FullDisk&) = delete;
    FullDisk& operator=(const FullDisk&) = delete;

private:
    void (*const old_signal_)(int);
    rlimit old_{};
};

class SqliteCommit : public SqliteTest {};

TEST_F(SqliteCommit, what_could_not_be_committed_is_never_reported_as_done) {
    const std::uint64_t version = acquire("k", owner(1));
    const Response large{200, {}, std::string(200'000, 'x'), false};
    {
        const FullDisk full(path() + "-wal");
        EXPECT_FALSE(finish(*session_, "k", version, owner(1), RecordStatus::success, &large));
    }
    EXPECT_EQ(row("k").status, RecordStatus::processing);
    EXPECT_TRUE(finish(*session_, "k", version, owner(1), RecordStatus::success, &large)->applied);
}

}  // namespace
