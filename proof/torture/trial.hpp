// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "chaos.hpp"
#include "checker.hpp"
#include "evidence.hpp"
#include "load.hpp"
#include "pulse.hpp"
#include "remains.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace nebis::torture {

struct TrialOptions {
    std::string store = "sqlite";
    std::string gate = "local";
    std::string mode = "both";  ///< orders, payments, both, steps
    unsigned clients = 6;
    std::chrono::seconds patience{30};  ///< how long a start, or a last answer, may take
    bool keep = false;
    bool convict = false;  ///< what is wrong is expected: only counted
    ChaosOptions chaos;
};

/// A fleet, its clients and what befalls it; and, whenever all is quiet, the judgement of everything that witnesses
/// saw.
/// **Errors**: all throw. **Threads**: one, that outlives it.
class Trial {
public:
    explicit Trial(const TrialOptions& options);

    /// All instances anew, with that claim.
    void restart(const std::string& claim);
    Chaos& chaos() noexcept { return chaos_; }
    Load& load() noexcept { return load_; }
    Evidence& evidence() { return *evidence_; }  ///< since the first `restart`
    const shop::TemporaryFolder& folder() const noexcept { return folder_; }

    /// The load ends, every client gets its final answer, and whole histories are judged: nothing is under way. Prints
    /// what is wrong.
    bool settle();
    /// The run is over: everybody stops, and all that was written and answered is searched for the planted secrets.
    proof::Remains end();
    /// Prints what is wrong.
    bool judge(const proof::Remains& remains);
    /// Of a run that failed otherwise.
    void complain(const std::string& what);
    /// `answered=… doubled=… lost=… stuck=… unknown=… never_started=…`
    std::string figures() const;
    std::size_t doubled() const noexcept { return doubled_; }
    /// How often an attempt that was under way was taken away from its owner.
    std::size_t taken_over() const noexcept { return taken_over_; }

private:
    bool judge();
    void complain(const proof::History& history, const proof::Verdict& verdict);

    const TrialOptions options_;
    shop::TemporaryFolder folder_{"nebis-torture"};
    Pulse pulse_;
    Engines engines_;
    HttpTarget target_;
    Load load_;
    Chaos chaos_;
    std::optional<Evidence> evidence_;
    std::size_t doubled_ = 0, lost_ = 0, stuck_ = 0, taken_over_ = 0;
    proof::UnknownKeys unknown_;
};

}  // namespace nebis::torture
