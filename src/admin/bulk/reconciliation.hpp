// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/bulk/balance.hpp"
#include "admin/bulk/matcher.hpp"
#include "admin/bulk/mentions.hpp"
#include "admin/bulk/planner.hpp"

#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace nebis::bulk {

/// Decides which unknown outcomes a file does not mention at all. The balance then says which of them may be freed.
class Reconciliation {
public:
    /// The first of the matched columns identifies the records.
    Reconciliation(Planner& planner, const Sheet& sheet, const std::vector<MatchColumn>& matched, Statement& statement,
                   const Explained& explained);

    /// Call it for every row of the table, also for titles and closing lines.
    void add(const CsvRow& row, const Matcher::Match& match);
    /// Gives the planner its findings. **Errors**: those of the store, and `rejected_input` if records are to be freed
    /// with a file that cannot be searched, or for several operations.
    Result<void> finish();

private:
    struct Finding {
        Mentions::Source source;
        std::string value;
        bool is_clear = false;    ///< the operator should look at that line
        bool is_own_row = false;  ///< the line names the record, or another with the same value
    };
    struct Found {
        std::unordered_map<std::string, Mentions::Mention> anywhere, in_references;
    };

    /// The identifying value first, then whatever else a payer or a bank might quote.
    std::vector<std::string> values_of(const RecordView& view) const;
    std::optional<Finding> best_finding(const RecordView& view, const Found& found) const;
    void report(const RecordView& view, const Finding& finding);
    Result<void> check_freeing() const;

    Planner& planner_;
    const Sheet& sheet_;
    const MatchColumn identifying_;
    Statement& statement_;
    Balancer balancer_;
    std::vector<std::string> alternatives_;  ///< other matched fields that could be the identifying one
    std::vector<std::string> other_attributes_;
    Mentions anywhere_;
    Mentions references_;  ///< the identifying cells of the rows that name no record
    std::unordered_set<const RecordView*> named_;
    std::unordered_map<std::string, std::size_t> listed_;  ///< the line of each value that names some record
};

}  // namespace nebis::bulk
