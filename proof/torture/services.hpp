// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engines.hpp"
#include "evidence.hpp"
#include "gateways.hpp"
#include "http_target.hpp"
#include "launch.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace nebis::torture {

struct ServicesOptions {
    std::chrono::milliseconds lease{1'500};
    std::chrono::milliseconds retention{20'000};
    std::chrono::milliseconds start_timeout{30'000};
    std::chrono::milliseconds local_cache{5'000};  ///< so long instances answer from their own memory
    bool clocks = false;                           ///< each service has a wall clock of its own, see `Services::clock`
    std::vector<std::string> more = {};            ///< arguments of nebis-torture-service
    bool gateway = false;   ///< the instances are `nebis gateway`, and the bank is their upstream
    bool receipts = false;  ///< their route has receipts in place of a resolver
};

/// A build of nebis-torture-service, and the arguments that only this build gets.
struct Release {
    std::string program = {};  ///< empty: this build
    std::vector<std::string> arguments = {};
    friend bool operator==(const Release&, const Release&) = default;
};

/// Two order services on one database, and the bank; each dies and comes back as it is told. **Errors**: all throw.
/// **Threads**: one, that outlives it.
class Services {
public:
    Services(ServicesOptions options, const Engines& engines, shop::TemporaryFolder& folder, HttpTarget& target);
    ~Services();

    /// In the place of whatever was there. `claim`: before or inside; `die_at`: point:n or point:n:stop, see
    /// torture_service.cpp. Returns how often a locked database file made it try again.
    int start(int instance, const std::string& claim, const std::string& die_at = {});
    /// What the instance runs from its next start on.
    Release& release(int instance) { return releases_.at(static_cast<std::size_t>(instance)); }
    /// Whether a request with another payload may replace a FAIL record of this key.
    bool allows_corrections(const proof::KeyHistory& history) const;
    /// Reloads a gateway. Throws if it fails to, or if it has closed a connection without a response since its start.
    void reload(int instance);
    /// All of them and the bank. What they wrote is in the folder, in `*.log`.
    void end();
    shop::Child& instance(int number) { return instances_.at(static_cast<std::size_t>(number)).child; }
    /// What its clock shows from now on, as libfaketime has it: "+3600", "-3600"; "1766000000" stands still.
    void clock(int instance, const std::string& shown) const;
    /// So many seconds its answers are dated beside the true time.
    std::int64_t dated_beside(int instance) const;
    std::string config_file() const { return folder_ / "nebis.yaml"; }
    Papers papers() const { return {folder_ / "ledger.txt", {diary_of(0), diary_of(1)}, folder_ / "starts.txt"}; }

private:
    std::string clock_of(int instance) const { return folder_ / ("clock" + std::to_string(instance)); }
    std::string diary_of(int instance) const { return folder_ / ("diary" + std::to_string(instance) + ".txt"); }

    const ServicesOptions options_;
    const Engines& engines_;
    shop::TemporaryFolder& folder_;
    HttpTarget& target_;
    shop::Running bank_;
    std::optional<Gateways> gateways_;
    std::array<shop::Running, 2> instances_;
    std::array<Release, 2> releases_;
};

}  // namespace nebis::torture
