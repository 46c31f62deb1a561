// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client.hpp"
#include "nebis/kafka.hpp"

namespace nebis::kafka {

/// The topic of parked messages. Kafka can delete only a prefix of a partition, so to remove a message, the kept ones
/// before it are appended again. The offset of the group `<group>.dead-letter` records how far a review has come.
class DeadLetters {
public:
    DeadLetters(const messaging::Settings& settings, const Subscription& subscription)
        : settings_(settings), subscription_(subscription), producer_(settings) {}

    /// Creates the topic if `client` does not find it. Returns its number of partitions, or 0 if it is new.
    Result<int> ensure_topic(Client& client) const;
    /// Returns when all replicas in sync have the record. `added` replaces headers of the same names.
    Result<void> append(const messaging::Message& message, const std::vector<Header>& added);
    Result<void> review(const std::function<bool(const messaging::Message&)>& remove);

private:
    Result<void> review_partition(Client& reader, int partition,
                                  const std::function<bool(const messaging::Message&)>& remove);

    const messaging::Settings& settings_;
    const Subscription& subscription_;
    std::optional<rd_kafka_resp_err_t> delivered_;
    Client producer_;
};

}  // namespace nebis::kafka
