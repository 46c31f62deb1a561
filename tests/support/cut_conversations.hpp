// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "faultproxy/fault_proxy.hpp"
#include "record_table.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <future>
#include <iostream>
#include <memory>
#include <string>

/// A conversation with a server that ends after its first bytes, its first few more, and so on until it is whole:
/// wherever it ends, whoever talks must come back.
namespace nebis::test {

/// Far longer than any of them takes.
constexpr std::chrono::seconds longest_talk{60};

/// `talk`, on connections of its own, is told how many conversations there were before; true: all went well.
inline void cut_everywhere(faultproxy::FaultProxy& proxy, const std::function<bool(unsigned number)>& talk) {
    constexpr std::uint64_t step = 41;  // prime to what fields are wide
    constexpr unsigned most = 5'000;
    unsigned number = 0;
    for (bool whole = false; !whole; ++number) {
        ASSERT_LT(number, most) << "it is never whole";
        faultproxy::Faults cut;
        cut.cut_after = 1 + number * step;
        proxy.set(faultproxy::Way::to_client, cut);
        auto talking = std::async(std::launch::async, talk, number);
        if (talking.wait_for(longest_talk) != std::future_status::ready) {
            std::cerr << "a conversation cut after byte " << cut.cut_after << " of the server's never ended\n";
            std::_Exit(1);  // nothing ends that thread
        }
        whole = talking.get();
    }
    EXPECT_GT(number, 1U) << "not one was cut";
}

/// The record's life: begin, renewal, finish, and what a duplicate sees.
inline bool tell_a_record(Store& store, const std::string& key) {
    auto session = store.open(in(std::chrono::seconds(5)));
    if (!session) return false;
    const BeginRequest begin = begin_of(key);
    Result<BeginOutcome> begun(BeginOutcome{});
    (*session)->begin(std::span(&begin, 1), std::span(&begun, 1), in(std::chrono::seconds(5)));
    if (!begun || begun->kind != BeginOutcome::Kind::acquired) return false;
    const Response answer{201, {}, "made", false};
    const FinishRequest finish = finish_of(key, begun->version, answer);
    Result<FinishOutcome> finished(FinishOutcome{});
    (*session)->finish(std::span(&finish, 1), std::span(&finished, 1), in(std::chrono::seconds(5)));
    if (!finished) return false;
    const BeginRequest again = begin_of(key, 2);
    (*session)->begin(std::span(&again, 1), std::span(&begun, 1), in(std::chrono::seconds(5)));
    return begun && begun->kind == BeginOutcome::Kind::finished;
}

}  // namespace nebis::test
