// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/bulk/mentions.hpp"
#include "admin/bulk/planner.hpp"
#include "admin/bulk/statement.hpp"

#include <limits>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace nebis::bulk {

/// Compares a statement with the records in both directions. A record that the file does not mention is freed only if
///
/// 1. no unexplained row could be its payment,
/// 2. the file is whole, and lists the payments of that time that are known to have succeeded, and
/// 3. the file covers all its attempts, up to the end of the last lease plus the booking delay.
class Balancer {
public:
    Balancer(Planner& planner, Statement& statement, const Explained& explained);

    /// Reports a line that clearly mentions an open record.
    void add_mention(const RecordView& view, std::size_t line);
    /// Gives the planner the balance, and its verdict on each of `unmentioned`. **Errors**: those of the store.
    Result<void> finish(const std::vector<const RecordView*>& unmentioned, const Mentions& mentions);

private:
    using Entry = Statement::Entry;
    struct Tally {
        std::size_t count = 0;
        ExactSum sum = {};

        void add(std::string_view amount);
        Balance::Total total() const { return {count, sum.text()}; }
    };

    /// Returns whether a row belongs to the record. Each record claims its rows only once.
    bool claim(const RecordView& view);
    void note_listed(const RecordView& view);
    /// The end of the file's time range. It cannot be in the future.
    StoreMillis file_end(const Record& record) const;
    /// The latest time at which the record's payment may have been booked.
    StoreMillis booked_by(const Record& record) const;
    bool must_be_listed(const RecordView& view) const;

    void read_open_records();
    Result<void> read_finished_records(const Mentions& mentions);
    /// A statement often covers more time than the filter. The records of that time explain their rows.
    Result<void> read_other_records();
    void index_open_rows();

    /// Null if no open row could be the record's payment.
    const Entry* possible_payment(const RecordView& view) const;
    void add_wholeness_holds(std::vector<Balance::Hold>& holds) const;
    void add_coverage_holds(const Record& record, std::vector<Balance::Hold>& holds) const;
    std::vector<Balance::Hold> holds_of(const RecordView& view) const;
    /// True for a script that has asked its bank only about the open records, and knows how many it frees.
    void judge_unmentioned(const std::vector<const RecordView*>& unmentioned);
    /// A row that says "did not happen" or "refused" can be about an earlier payment of the record.
    void judge_unpaid_rows();
    void count_rows();
    void add_warnings();

    Planner& planner_;
    Statement& statement_;
    const Explained& explained_;
    RecordFilter filter_;
    Balance balance_;
    std::unordered_set<std::string> listed_ids_;
    /// The time that the listed records span.
    StoreMillis earliest_ = std::numeric_limits<StoreMillis>::max(), latest_ = 0;
    StoreMillis needed_end_ = 0;  ///< of a file that covers all unmentioned records
    /// The retention, if the file is so old that the records of its payments may have been cleaned up.
    std::optional<std::chrono::milliseconds> passed_retention_;
    bool read_all_finished_ = true;
    /// The first open row that could pay each amount, the first that may have any size, and the first of all.
    std::unordered_map<std::string, const Entry*> open_by_amount_;
    const Entry *open_of_any_size_ = nullptr, *first_open_ = nullptr;
};

}  // namespace nebis::bulk
