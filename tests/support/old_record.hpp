// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace nebis::test {

/// A record as an earlier release wrote it.
struct OldRecord {
    std::string trace_id;
    std::string operation;
    RecordStatus status = RecordStatus::success;
    RequestHash request_hash = {};
    std::string request_body = {};
    std::optional<Response> response = {};
    std::string outcome_ref = {};
};

inline RequestHash recorded_hash(std::uint8_t scheme, std::string_view hex_digest) {
    RequestHash hash{scheme, {}};
    for (std::size_t i = 0; i < hash.digest.size(); ++i)
        hash.digest[i] = static_cast<unsigned char>(std::stoi(std::string(hex_digest.substr(2 * i, 2)), nullptr, 16));
    return hash;
}

/// Writes the record with a retention of one day. Throws if its key is taken.
inline void insert(Store& store, const OldRecord& record) {
    const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    const auto session = store.open(deadline).value();
    BeginRequest begin;
    begin.trace_id = record.trace_id;
    begin.operation = record.operation;
    begin.owner = {7, 7};
    begin.request_hash = record.request_hash;
    begin.request_snapshot = record.request_body;
    begin.lease_millis = 10'000;
    begin.retention_millis = 86'400'000;
    Result<BeginOutcome> begun = BeginOutcome();
    session->begin({&begin, 1}, {&begun, 1}, deadline);

    FinishRequest finish;
    finish.trace_id = record.trace_id;
    finish.version = begun.value().version;
    finish.owner = begin.owner;
    finish.status = record.status;
    finish.response = record.response ? &*record.response : nullptr;
    finish.outcome_ref = record.outcome_ref;
    finish.retention_millis = begin.retention_millis;
    Result<FinishOutcome> finished = FinishOutcome();
    session->finish({&finish, 1}, {&finished, 1}, deadline);
    if (!finished.value().applied) throw std::runtime_error("the key " + record.trace_id + " is taken");
}

}  // namespace nebis::test
