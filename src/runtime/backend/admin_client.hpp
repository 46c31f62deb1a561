// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <type_traits>
#include <vector>

namespace nebis::runtime {

/// The time limit of one step of an operator's command, or of the reporter.
inline Deadline admin_deadline() { return std::chrono::steady_clock::now() + std::chrono::seconds(5); }

/// True if an error means that the store has no admin tables. After any other error, nothing is known about their
/// content.
inline bool lacks_admin_tables(const Error& error) {
    return error.kind() == ErrorKind::unsupported || error.code() == admin_tables_missing;
}

/// True if the store's user lacks a privilege, so that trying again does not help.
inline bool is_denied(const Error& error) {
    return error.code().ends_with("-permission") || error.code().ends_with("-rights") || error.code() == "redis-noperm";
}

/// A small pool of admin sessions on one record table. **Threads**: safe.
class AdminClient {
public:
    /// Limits the sessions in use. Several clients may share it.
    struct Turns {
        explicit Turns(std::size_t limit) noexcept : most(limit) {}

        const std::size_t most;
        std::mutex mutex;  ///< guards `busy`, and the idle sessions of those clients
        std::condition_variable returned;
        std::size_t busy = 0;
    };

    /// `store` is the driver's own, without seals. Unless `enabled`, it is treated as having no admin tables.
    explicit AdminClient(std::shared_ptr<Store> store, bool enabled = true)
        : store_(std::move(store)),
          admin_(enabled ? dynamic_cast<AdminStore*>(store_.get()) : nullptr),
          turns_(std::make_shared<Turns>(3)) {}
    /// A client of the same table with sessions of its own.
    AdminClient(const AdminClient& other, std::shared_ptr<Turns> turns)
        : store_(other.store_), admin_(other.admin_), turns_(std::move(turns)) {}

    Store& store() const noexcept { return *store_; }
    bool supported() const noexcept { return admin_ != nullptr; }

    /// Returns `work(session, deadline)`. It runs again if the server has closed an idle session, so it must be safe to
    /// repeat.
    template <class Work>
    std::invoke_result_t<Work&, AdminSession&, Deadline> run(Work work, Deadline deadline = admin_deadline()) {
        for (;;) {
            Loan loan(*this);
            if (auto ready = loan.take(deadline); !ready) return std::move(ready).error();
            auto result = work(*loan.session, deadline);
            loan.healthy = result.has_value();
            if (result || !loan.worth_repeating(result.error(), deadline)) return result;
        }
    }

    /// Closes the idle sessions.
    void close();

private:
    struct Loan {
        explicit Loan(AdminClient& of) noexcept : client(of) {}
        Loan(const Loan&) = delete;
        Loan& operator=(const Loan&) = delete;
        ~Loan();
        Result<void> take(Deadline deadline);
        bool worth_repeating(const Error& error, Deadline deadline) const noexcept;

        AdminClient& client;
        std::unique_ptr<AdminSession> session;
        bool counted = false, reused = false, healthy = false;
    };

    const std::shared_ptr<Store> store_;
    AdminStore* const admin_;
    const std::shared_ptr<Turns> turns_;
    std::vector<std::unique_ptr<AdminSession>> idle_;
};

}  // namespace nebis::runtime
